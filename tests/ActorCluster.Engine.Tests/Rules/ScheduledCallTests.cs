namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Reminders, timers and sent calls respect the attributes of their method, and a disposed timer does not fire.</summary>
public sealed class ScheduledCallTests : RuleTest
{
    [Theory]
    [InlineData(Trigger.Reminder)]
    [InlineData(Trigger.Timer)]
    [InlineData(Trigger.Send)]
    public void A_read_only_method_runs_once(Trigger trigger) => Run(async () =>
    {
        var runs = 0;
        await Schedule(trigger, a => a.Reading(Script(_ => runs++)));
        await Delay(30_000);
        Assert.Equal(1, runs);
        Assert.Empty(Cluster.DeadLetters);
        await Probe("a").Reading(Script(me => Assert.Empty(me.Reminders)));
    });

    [Theory]
    [InlineData(Trigger.Reminder)]
    [InlineData(Trigger.Timer)]
    [InlineData(Trigger.Send)]
    public void A_reentrant_method_can_wait_for_a_semaphore_that_another_call_holds(Trigger trigger) => Run(async () =>
    {
        using var semaphore = new SemaphoreSlim(1);
        var guarded = Script(async me =>
        {
            await new ValueTask(semaphore.WaitAsync()); // The wrapper keeps runtime async on this thread.
            await me.Delay(1_500);
            me.State.Cents++;
            semaphore.Release();
        });
        await Probe("a").Balance();
        var holder = Probe("a").Interleaved(guarded);
        await Delay(50);
        await Schedule(trigger, a => a.Interleaved(guarded));
        await Delay(4_000);
        Assert.Equal(2, Cluster.State<Money>(ProbeGrain.KindName, "a").Cents);
        await holder;
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_timer_that_is_disposed_while_its_tick_is_queued_does_not_fire(bool isReentrant) => Run(async () =>
    {
        var tick = Script(me => me.State.Cents++);
        await Probe("a").Plain(Script(async me =>
        {
            using var timer = me.StartTimer(10, self => isReentrant ? self.Interleaved(tick) : self.Plain(tick));
            await me.Delay(100);
        }));
        await Delay(1_000);
        Assert.Equal(0, await Probe("a").Balance());
    });
}
