using ActorCluster.Engine.Tests.Rules;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Each call adds to a sum and postpones the reminder that passes it on. The new tick is the same call as an interrupted one.</summary>
public sealed class ReplacedReminderTests : FailoverTest
{
    int _records;

    [Fact]
    public void The_tick_after_a_lost_leader_does_not_book_the_sum_again() => Run(async () =>
    {
        await RecordThriceAsync(Script(async me =>
        {
            // The new leader's attempts make no call, so only its activation can suspect the first one.
            if (Runs > 0 && _records == 1) throw new TimeoutException();
            await me.Probe("ledger").Add(me.State.Cents);
            await CrashOnce();
            me.State.Cents = 0;
        }));
        await AssertNotBookedAgainAsync();
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Nor_does_the_tick_after_a_failure(bool isOfHandler) => Run(async () =>
    {
        await RecordThriceAsync(Script(async me =>
        {
            await me.Probe("ledger").Add(me.State.Cents);
            if (_records == 1) await (isOfHandler ? throw new TimeoutException() : me.Grains.Probe("audit", "next-release").Add(1));
            me.State.Cents = 0;
        }));
        await AssertNotBookedAgainAsync();
    });

    [Fact]
    public void A_tick_with_the_same_values_completes_on_the_first_reply_and_the_next_one_is_a_new_call() => Run(async () =>
    {
        var flush = Script(async me =>
        {
            await me.Probe("ledger").Add(100);
            if (_records == 1) throw new TimeoutException();
        });
        await RecordThriceAsync(flush);
        Assert.Equal(100, await Probe("ledger").Balance());
        await RecordAsync(flush);
        Assert.Equal((200, 0), (await SettledAsync("ledger"), Cluster.DeadLetters.Count));
    });

    [Fact]
    public void A_tick_that_sends_the_sum_passes_it_on_once() => Run(async () =>
    {
        await RecordThriceAsync(Script(async me =>
        {
            if (Runs > 0 && _records == 1) throw new TimeoutException();
            var sum = me.State.Cents;
            me.Send(to => to.Probe("ledger").Add(sum));
            await CrashOnce();
            me.State.Cents = 0;
        }));
        Assert.Equal(3, await Probe("ledger").Balance());
        Assert.Empty(Cluster.DeadLetters);
    });

    [Fact]
    public void Replacing_an_overdue_reminder_that_has_not_started_is_no_fault() => Run(async () =>
    {
        var flush = Script(async me =>
        {
            await me.Probe("ledger").Add(me.State.Cents);
            me.State.Cents = 0;
        });
        await RecordAsync(flush);
        await Probe("a").Plain(Script(async me =>
        {
            await me.Delay(2_000);
            me.State.Cents++;
            me.Remind(500, a => a.Plain(flush));
        }));
        Assert.Equal((2, ""), (await SettledAsync("ledger"), Faults));
    });

    async Task AssertNotBookedAgainAsync()
    {
        Assert.Equal(1, await Probe("ledger").Balance());
        Assert.Contains("with other values", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    }

    async Task RecordThriceAsync(int flush)
    {
        await RecordAsync(flush);
        await Delay(4_000);
        await RecordAsync(flush);
        await RecordAsync(flush);
        await Delay(8_000);
    }

    Task RecordAsync(int flush) => Probe("a").Plain(Script(me =>
    {
        _records = ++me.State.Cents;
        me.Remind(500, a => a.Plain(flush));
    }));
}
