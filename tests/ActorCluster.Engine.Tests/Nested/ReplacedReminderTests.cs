using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Membership;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Each call adds to a sum and postpones the reminder that passes it on. The runtime cannot know whether the new tick repeats one.</summary>
public sealed class ReplacedReminderTests : FailoverTest
{
    const string Warning = "its reminder has replaced one whose tick may have been interrupted";

    int _records;

    [Theory]
    [InlineData(Capabilities.Current, true)]
    [InlineData(Capabilities.ComparedCalls, false)]
    public void The_tick_after_a_lost_leader_warns(uint level, bool warns)
    {
        Options = Options with { Capability = level };
        Run(async () =>
        {
            await RecordThriceAsync(Script(async me =>
            {
                // The new leader's attempts make no call, so only its activation can suspect the first one.
                if (Runs > 0 && _records == 1) throw new TimeoutException();
                await me.Probe("ledger").Add(me.State.Cents);
                await CrashOnce();
                me.State.Cents = 0;
            }));
            Assert.Equal((1 + 3, warns), (await Probe("ledger").Balance(), Faults.Contains(Warning, StringComparison.Ordinal)));
        });
    }

    [Fact]
    public void The_tick_after_a_failure_of_the_cluster_warns() => Run(async () =>
    {
        await RecordThriceAsync(Script(async me =>
        {
            await me.Probe("ledger").Add(me.State.Cents);
            await me.Grains.Probe("audit", _records == 1 ? "next-release" : ProbeGrain.KindName).Add(1);
            me.State.Cents = 0;
        }));
        Assert.Equal(1 + 3, await Probe("ledger").Balance());
        Assert.Contains(Warning, Faults, StringComparison.Ordinal);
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
        Assert.DoesNotContain(Warning, Faults, StringComparison.Ordinal);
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
