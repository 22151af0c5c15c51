using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface ILamp : IGrain
{
    Task<bool> Toggle();

    Task<int> Link(IDimmer other, GrainId id);
}

public interface IDimmer : IGrain
{
    Task<IDimmer> Self();
}

public sealed class LampState
{
    public bool IsOn { get; set; }

    public HashSet<IDimmer> Linked { get; set; } = [];

    public Dictionary<GrainId, int> Links { get; set; } = [];
}

[Grain("lamp")]
[KindOptions(IdleSeconds = double.PositiveInfinity, MaxWaiting = 7, Placement = "LeastLoaded")]
public sealed class LampGrain : Grain<LampState>, ILamp, IDimmer
{
    public Task<bool> Toggle() => Task.FromResult(State.IsOn = !State.IsOn);

    public Task<int> Link(IDimmer other, GrainId id)
    {
        State.Linked.Add(other);
        State.Links[id] = State.Links.GetValueOrDefault(id) + 1;
        return Task.FromResult(State.Linked.Count);
    }

    public Task<IDimmer> Self() => Task.FromResult(this.AsReference<IDimmer>());
}

public sealed class GrainIdentityTests
{
    [Fact]
    public async Task References_to_one_grain_are_equal_and_convert_between_its_interfaces()
    {
        using var test = GrainTest.Of<LampGrain>();
        var dimmer = test.Dimmer("hall/1");
        var self = await dimmer.Self();

        Assert.Equal(self, dimmer);
        Assert.Equal<IGrain>(test.Lamp("hall/1"), dimmer);
        Assert.NotEqual(test.Dimmer("hall/2"), dimmer);
        Assert.True(await dimmer.AsReference<ILamp>().Toggle());
        Assert.False(await test.GetGrain<ILamp>(GrainId.Parse(dimmer.GetGrainId().ToString())).Toggle());

        Assert.Equal(1, await test.Lamp("test").Link(dimmer, dimmer.GetGrainId()));
        Assert.Equal(1, await test.Lamp("test").Link(self, self.GetGrainId()));
        Assert.Equal(2, test.State<LampState>().Links[new GrainId("lamp", "hall/1")]);
    }

    [Fact]
    public async Task A_stored_set_with_both_references_is_read_whole()
    {
        using var test = GrainTest.Of<LampGrain>();
        var unresolved = new NoCaller();
        test.SetState(new LampState { Linked = [unresolved.Dimmer("a"), unresolved.Dimmer("a", kind: "lamp")] });

        Assert.Equal(3, await test.Lamp("test").Link(test.Dimmer("b"), new GrainId("lamp", "b")));
    }

    [Fact]
    public void The_attribute_supplies_the_options_that_the_registration_leaves_open() =>
        GrainSimulation.Check(new GrainKinds().Add<LampGrain>("lamp", new GrainKindOptions { MaxCalls = 1 }), async cluster =>
        {
            await cluster.Client().Lamp("a").Toggle();
            await Task.Delay(TimeSpan.FromMinutes(8), cluster.Time);
            Assert.Equal(1, await cluster.Client().ListGrains("lamp").Active().CountAsync());
        }, seeds: 1, new GrainSimulationOptions { Nodes = 1, Partitions = 1, Faults = [] });

    [Fact]
    public void An_invalid_attribute_fails_the_registration()
    {
        var error = Assert.Throws<ArgumentException>(() => new GrainKinds().Add<Misplaced>("a"));
        Assert.Contains("expected Local", error.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => new GrainKinds().Add<LampGrain>("lamp", new GrainKindOptions { Workers = 2 }));
    }

    [KindOptions(Placement = "Random")]
    sealed class Misplaced : InMemoryGrain;

    /// <summary>Like a caller of release 0.3.0, it does not know which class serves an interface.</summary>
    sealed class NoCaller : IGrainCaller
    {
        public Task<TReply> CallAsync<TMessage, TReply>(
            GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default) =>
            throw new NotSupportedException();
    }
}
