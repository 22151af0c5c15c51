using ActorCluster.Engine.Tests.Rules;
namespace ActorCluster.Engine.Tests.Load;

[Trait(Suite.Name, Suite.Full)]
public sealed class ReminderBurstTests : RuleTest
{
    [Fact]
    public void Reminders_that_are_due_together_start_gradually_but_do_not_wait_for_each_other() => Run(async () =>
    {
        var starts = new List<DateTimeOffset>();
        var tick = Script(me =>
        {
            starts.Add(me.Now);
            return me.Delay(10_000);
        });
        var due = Cluster.Time.GetUtcNow().AddSeconds(5);
        var remind = Script(me => me.Remind((int)(due - me.Now).TotalMilliseconds, self => self.Plain(tick)));
        await InParallel(500, i => Probe($"g{i}").Plain(remind));
        await Delay(7_000);
        Assert.Equal(500, starts.Count);
        Assert.InRange(starts.Count(start => start < starts[0].AddMilliseconds(15)), 1, 64);
    });
}
