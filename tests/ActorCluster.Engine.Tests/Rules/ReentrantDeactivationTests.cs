namespace ActorCluster.Engine.Tests.Rules;

public sealed class ReentrantDeactivationTests : RuleTest
{
    [Fact]
    public void A_grain_that_deactivates_still_serves_the_turn_that_its_reentrant_call_waits_behind() => Run(async () =>
    {
        var deactivate = Script(me => me.DeactivateOnIdle());
        var add = Script(me => me.State.Cents++);
        var blocker = Probe("b").Plain(Script(async me =>
        {
            await me.Delay(300);
            await me.Probe("a").Interleaved(deactivate);
            await me.Probe("a").Interleaved(add);
        }));

        await Task.WhenAll(blocker, Probe("a").Interleaved(Script(async me =>
        {
            await me.Delay(100);
            await me.Probe("b").Add(1);
        })));

        Assert.Equal((1, 1), (await Probe("a").Balance(), await Probe("b").Balance()));
    });
}
