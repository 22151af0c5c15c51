namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A call that a handler does not await is a call of its own, with at least as much time as that handler had.</summary>
public sealed class UnawaitedCallTests : RuleTest
{
    [Fact]
    public void It_can_call_back_after_more_than_the_request_timeout_of_a_node() => Run(async () =>
    {
        var work = Script(async me =>
        {
            await me.Delay(6_000);
            await me.Probe("a").Add(1);
        });
        await Schedule(Trigger.Send, a => a.Plain(Script(me => { _ = me.Probe("worker").Plain(work); })));
        await Delay(8_000);
        Assert.Equal(1, await Probe("a").Balance());
    });
}
