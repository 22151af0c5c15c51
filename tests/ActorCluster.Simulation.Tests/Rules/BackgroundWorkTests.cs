using ActorCluster.Grains;

namespace ActorCluster.Simulation.Tests.Rules;

/// <summary>Work that no caller waits for has a limit of minutes, which counts from its start.</summary>
public sealed class BackgroundWorkTests : RuleTest
{
    int _runs;

    [Theory]
    [InlineData(Trigger.Reminder, 7)]
    [InlineData(Trigger.Reminder, 12)]
    [InlineData(Trigger.Reminder, 90)]
    [InlineData(Trigger.Timer, 7)]
    [InlineData(Trigger.Timer, 12)]
    [InlineData(Trigger.Send, 7)]
    [InlineData(Trigger.Send, 12)]
    [InlineData(Trigger.Send, 90)]
    public void Long_work_finishes_once(Trigger trigger, int seconds) => Run(async () =>
    {
        await Schedule(trigger, a => a.Plain(Work(seconds)));
        await AssertFinishesOnce(seconds);
    });

    [Theory]
    [InlineData(7)]
    [InlineData(12)]
    public void A_long_one_way_call_finishes_once(int seconds) => Run(async () =>
    {
        await Probe("a").OneWay(Work(seconds));
        await AssertFinishesOnce(seconds);
    });

    [Fact]
    public void A_long_tick_of_a_reentrant_method_finishes_once() => Run(async () =>
    {
        await Schedule(Trigger.Timer, a => a.Interleaved(Work(12)));
        await AssertFinishesOnce(12);
    });

    [Theory]
    [InlineData(Trigger.Reminder)]
    [InlineData(Trigger.Send)]
    public void A_long_transaction_finishes_once(Trigger trigger) => Run(async () =>
    {
        await Schedule(trigger, a => a.Transactional(Work(6)));
        await AssertFinishesOnce(6);
    });

    [Fact]
    public void A_long_transaction_does_not_block_later_messages() => Run(async () =>
    {
        await Schedule(Trigger.Send, a => a.Transactional(Work(6)));
        await Schedule(Trigger.Send, a => a.Add(100));
        await Delay(30_000);
        Assert.Equal(101, Stored("a"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_way_calls_do_not_expire_in_the_queue(bool isFromGrain) => Run(async () =>
    {
        var work = Script(async me =>
        {
            await me.Delay(100);
            me.State.Cents++;
        });
        await (isFromGrain ? Probe("sender").Plain(Script(me => CallAll(me.Grains))) : CallAll(Client));
        await Delay(30_000);
        Assert.Equal(100, Stored("a"));

        Task CallAll(IGrainCaller grains) => InParallel(100, _ => grains.Probe("a").OneWay(work));
    });

    [Theory]
    [InlineData(Trigger.Reminder)]
    [InlineData(Trigger.Timer)]
    [InlineData(Trigger.Send)]
    public void Work_that_never_ends_is_canceled_after_minutes(Trigger trigger)
    {
        Options = Options with { Partitions = 1, Limit = TimeSpan.FromMinutes(31) };
        Run(async () =>
        {
            var canceled = new TaskCompletionSource();
            var hang = Script(async _ =>
            {
                using var registration = Turn.Current!.Deadline.Register(() => canceled.TrySetResult());
                await canceled.Task;
            });
            await Schedule(trigger, a => a.Plain(hang));
            var start = Cluster.Time.GetTimestamp();
            await canceled.Task;
            Assert.InRange(Cluster.Time.GetElapsedTime(start), TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(30));
        });
    }

    int Work(int seconds) => Script(async me =>
    {
        _runs++;
        await me.Delay(seconds * 1_000);
        await me.Probe("b").Add(1);
        me.State.Cents++;
    });

    async Task AssertFinishesOnce(int seconds)
    {
        await Delay((seconds + 30) * 1_000);
        Assert.Equal((1, 1, 1), (_runs, Stored("a"), Stored("b")));
        Assert.Empty(Cluster.DeadLetters);
    }

    int Stored(string identity) => Cluster.State<Money>(ProbeGrain.KindName, identity).Cents;
}
