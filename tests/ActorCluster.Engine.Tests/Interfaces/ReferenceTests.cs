using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Interfaces;

public sealed class ReferenceTests
{
    [Fact]
    public async Task References_by_a_base_interface_travel_in_arguments_state_and_replies()
    {
        using var test = GrainTest.Of<PersonGrain>("ann").Add<RobotGrain>();
        var (ann, bob, robot) = (test.GetGrain<ISpeaker>("ann"), test.GetGrain<IPerson>("b/ø+b"), test.GetGrain<IRobot>("ann"));
        await bob.Follow(ann);
        await bob.Follow(ann);
        await ann.Admit(robot);
        test.Restart();
        await ann.Say("called", waits: true);
        await ann.Say("sent");
        test.Deliver();

        var audience = await ann.Audience();
        Assert.Equal<IListener>([bob, robot], audience);
        foreach (var listener in audience) Assert.Equal(["called", "sent"], await listener.Heard());
        var stored = test.State<SocialState>().Audience.First();
        await Assert.ThrowsAsync<InvalidOperationException>(stored.Heard);
        Assert.Equal(2, (await test.GetGrain(stored).Heard()).Length);
    }

    [Fact]
    public async Task A_base_interface_of_two_classes_needs_a_kind_and_its_kind_grants_no_other_method()
    {
        using var test = GrainTest.Of<PersonGrain>().Add<RobotGrain>();
        await Assert.ThrowsAsync<GrainCallException>(test.GetGrain<IListener>("ann").Heard);
        Assert.Empty(await test.GetGrain<IListener>("ann", kind: "robot").Heard());
        await Assert.ThrowsAsync<GrainCallException>(test.GetGrain<IPerson>("ann", kind: "speaker").Heard);
    }

    [Theory]
    [InlineData("\"ann\"")]
    [InlineData("\"person/\"")]
    [InlineData("{}")]
    public void A_malformed_reference_is_rejected(string json) => Assert.Contains(
        "kind/identity", Assert.Throws<InvalidDataException>(() => GrainFormat.Json<IListener>().Read(ByteString.CopyFromUtf8(json))).Message);

    [Fact]
    public void A_send_to_a_stored_reference_arrives_once_under_faults() => GrainSimulation.Check(
        new GrainKinds().Add<PersonGrain>("person").Add<RobotGrain>("robot"),
        async cluster =>
        {
            var ann = cluster.Client().GetGrain<ISpeaker>("ann");
            await ann.Admit(cluster.Client().GetGrain<IRobot>("r2"));
            await ann.Say("one");
            await ann.Say("two");
            await cluster.HealAsync();
            var robot = Assert.Single(await cluster.Client().Once("audience").GetGrain(ann).Audience());
            await robot.Hear("three");
            await robot.Hear("four"); // This would conflict if the reference had inherited the idempotency key.
            Assert.Equal(["one", "two", "three", "four"], await robot.Heard());
        },
        seeds: 3,
        new GrainSimulationOptions { RecordsCrashes = true });
}
