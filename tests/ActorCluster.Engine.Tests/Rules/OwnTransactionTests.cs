namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A reentrant method that no caller waits for calls a transactional method of its own grain.</summary>
public sealed class OwnTransactionTests : RuleTest
{
    [Fact]
    public void A_timer_interleaves_with_the_transaction() => Run(async () =>
    {
        await StartTransfer(Trigger.Timer);
        await Delay(2000);
        Assert.Equal((-5, 5), (await Probe("a").Balance(), await Probe("b").Balance()));
    });

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    public void A_delivery_is_one_turn_so_its_dead_letter_names_the_remedy(Trigger trigger) => Run(async () =>
    {
        await StartTransfer(trigger);
        await Delay(70_000);
        Assert.Contains("Interleaved with [Transaction]", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        Assert.Equal((0, 0), (await Probe("a").Balance(), await Probe("b").Balance()));
    });

    Task StartTransfer(Trigger trigger)
    {
        var transfer = Script(async me =>
        {
            me.State.Cents -= 5;
            await me.Probe("b").Add(5);
        });
        var start = Script(me => me.Probe("a").Transactional(transfer));
        return Schedule(trigger, probe => probe.Interleaved(start));
    }
}
