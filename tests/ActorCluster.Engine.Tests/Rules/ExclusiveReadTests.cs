using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>With exclusive reads, a read-only call overlaps no other call.</summary>
public sealed class ExclusiveReadTests : RuleTest
{
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Calls_run_one_at_a_time(bool firstReads, bool secondReads) => Run(WithExclusiveReads, async () =>
    {
        List<string> steps = [];
        var work = Script(async me =>
        {
            steps.Add("start");
            await me.Delay(200);
            steps.Add("end");
        });
        await Probe("a").Balance();
        var first = Call(firstReads);
        await Delay(50);
        await Task.WhenAll(first, Call(secondReads));
        Assert.Equal(["start", "end", "start", "end"], steps);

        Task Call(bool reads) => reads ? Probe("a").Reading(work) : Probe("a").Plain(work);
    });

    [Fact]
    public void An_exclusive_read_cannot_change_the_state() => Run(WithExclusiveReads, async () =>
    {
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Reading(Script(me => me.State.Cents++)));
        Assert.Equal(0, await Probe("a").Balance());
    });

    [Fact]
    public void A_read_only_callback_does_not_wait_for_its_own_caller() => Run(WithExclusiveReads, async () =>
    {
        await Probe("a").Add(5);
        var relay = Script(async me => Assert.Equal(5, await me.Probe("a").Balance()));
        await Probe("a").Reading(Script(me => me.Probe("b").Reading(relay)));
    });

    static GrainKinds WithExclusiveReads(GrainKinds kinds) => kinds.Configure(ProbeGrain.KindName, new GrainKindOptions { ExclusiveReads = true });
}
