using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A turn fails if the runtime can see that a part of what it has done would be lost.</summary>
public sealed class LostChangeTests : RuleTest
{
    [Fact]
    public void A_sent_lambda_that_awaits_a_result_sends_nothing() => Run(async () =>
    {
#pragma warning disable // This is a mistake that the compiler reports too.
        await AssertFailsAsync("awaits the result of", Probe("a").Plain(Script(me => me.Send(async to =>
        {
            await to.Probe("ann").Add(-5);
            await to.Probe("bob").Add(await to.Probe("ann").UnmarkedBalance());
        }))));
#pragma warning restore
        await Cluster.HealAsync();
        Assert.Equal((0, 0), (await Probe("ann").Balance(), await Probe("bob").Balance()));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_change_after_DeleteState_deletes_nothing(bool awaitsBetween) => Run(async () =>
    {
        await Probe("a").Add(7);
        var restart = Script(async me =>
        {
            me.DeleteState();
            if (awaitsBetween) await me.Delay(10);
            me.State.Cents = 50;
        });
        await AssertFailsAsync("after DeleteState", awaitsBetween ? Probe("a").Interleaved(restart) : Probe("a").Plain(restart));
        Assert.Equal(7, await Probe("a").Balance());
    });

    [Fact]
    public void Neither_does_a_reminder_after_it() => Run(async () =>
    {
        await Probe("a").Add(7);
        await AssertFailsAsync("after DeleteState", Probe("a").Plain(Script(me =>
        {
            me.DeleteState();
            me.Remind(10, a => a.Add(1));
        })));
        Assert.Equal(7, await Probe("a").Balance());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_handler_can_read_its_state_and_send_after_DeleteState(bool isReentrant) => Run(async () =>
    {
        await Probe("a").Add(7);
        var close = Script(async me =>
        {
            me.DeleteState();
            await me.Delay(10);
            me.Send(to => to.Probe("heir").Add(me.State.Cents));
        });
        await (isReentrant ? Probe("a").Interleaved(close) : Probe("a").Plain(close));
        await Cluster.HealAsync();
        Assert.Equal((0, 7), (await Probe("a").Balance(), await Probe("heir").Balance()));
    });

    static async Task AssertFailsAsync(string reason, Task call) =>
        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => call)).Message, StringComparison.Ordinal);
}
