using System.Globalization;
using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

public class RemindersTests
{
    static ulong At(string time) => (ulong)DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

    static string[] Next(string cron, string after, int count)
    {
        var schedule = new ReminderSchedule { Cron = cron, TimeZone = "America/New_York" };
        var times = new List<string>();
        for (var at = At(after); times.Count < count;)
        {
            at = Schedules.Next(schedule, at, at);
            times.Add(DateTimeOffset.FromUnixTimeMilliseconds((long)at).ToString("MM-dd HH:mm", CultureInfo.InvariantCulture));
        }

        return [.. times];
    }

    /// <summary>
    /// In 2027 the clocks of New York go from 2:00 to 3:00 on 14 March (7:00 UTC), and from 2:00 back to 1:00 on 7 November (6:00 UTC).
    /// </summary>
    [Fact]
    public void Across_daylight_saving_changes_a_daily_reminder_fires_once_a_day_and_an_hourly_one_each_hour()
    {
        Assert.Equal(["03-13 07:30", "03-14 07:00", "03-15 06:30"], Next("30 2 * * *", "2027-03-13T00:00Z", 3));
        Assert.Equal(["11-06 05:30", "11-07 05:30", "11-08 06:30"], Next("30 1 * * *", "2027-11-06T00:00Z", 3));
        Assert.Equal(["11-07 04:30", "11-07 05:30", "11-07 06:30", "11-07 07:30"], Next("30 * * * *", "2027-11-07T04:00Z", 4));
    }

    [Theory]
    [InlineData(MissedTicks.Once, 1)]
    [InlineData(MissedTicks.Skip, 0)]
    [InlineData(MissedTicks.All, 40)]
    public void Missed_ticks_follow_the_policy_of_the_reminder(MissedTicks missed, int expected)
    {
        var reminder = new ReminderState { Name = "r", DueMs = 1_000, Schedule = new ReminderSchedule { PeriodMs = 1_000, Missed = missed } };
        var clock = new ReminderClock(new DeliveryLimits());
        const ulong now = 40_500;
        var ticks = 0;
        while (reminder.DueMs <= now)
        {
            clock.Set(reminder.DueMs);
            Assert.True(clock.TryBeginRead(now, out _));
            var due = new DueReminder(new TickId(reminder.DueMs, "k/a", "r"), "k", "a", reminder);
            clock.ReadCompleted([due], ulong.MaxValue, now);
            var orders = clock.Next(now);
            var progress = clock.TakeProgress();
            ticks += orders.Count;
            var tick = orders.Count > 0 ? orders[0].Tick : Assert.Single(progress.Moved).Tick;
            if (orders.Count > 0) clock.Ended(due.Id, null, now);
            clock.Committed(progress, now);
            reminder = new ReminderState(reminder) { DueMs = tick.NextDueMs };
        }

        Assert.Equal((expected, 41_000ul, 0), (ticks, reminder.DueMs, clock.Count));
    }

    [Fact]
    public void A_tick_on_which_the_grain_fails_is_retried_and_then_becomes_a_dead_letter()
    {
        var clock = new ReminderClock(new DeliveryLimits { PatienceMs = 1_000 }) { DeadLetters = OutboxSenderTests.Roomy };
        clock.Set(10);
        Assert.Equal(10ul, clock.WakeAtMs);
        Assert.False(clock.TryBeginRead(9, out _));
        Assert.True(clock.TryBeginRead(10, out _));
        Assert.Equal(ulong.MaxValue, clock.WakeAtMs);
        var due = new DueReminder(new TickId(10, "k/a", "r"), "k", "a", new ReminderState { Name = "r", DueMs = 10 });
        clock.ReadCompleted([due], 5_000_000, 10);
        var order = Assert.Single(clock.Next(10));
        var attempts = 0;
        ulong now = 10;
        for (; attempts < 100; attempts++)
        {
            clock.Ended(order.Due.Id, Failures.NotExecuted(ErrorCode.GrainFailed, "as planned"), now);
            if (clock.Next(now).Count > 0) Assert.Fail("without a pause");
            if (clock.WakeAtMs < 5_000_000) now = clock.WakeAtMs;
            if (clock.Next(now).Count == 0) break;
        }

        Assert.InRange(attempts, 4, 10);
        var dead = Assert.Single(clock.TakeProgress().DeadTicks);
        Assert.Equal(("as planned", 0ul, attempts + 1), (dead.Failure.Message, dead.Tick.NextDueMs, (int)dead.Attempts.Count));
    }

    [Fact]
    public void A_tick_is_not_dead_lettered_because_a_dependency_of_its_handler_is_unreachable()
    {
        var failure = Failures.OfHandler("k", "a", "r", new Actors.GrainCallException(Failures.Unknown(ErrorCode.DeadlineExceeded, "as planned")));
        var clock = new ReminderClock(new DeliveryLimits { PatienceMs = 1_000 }) { DeadLetters = OutboxSenderTests.Roomy };
        clock.Set(10);
        clock.TryBeginRead(10, out _);
        clock.ReadCompleted(
            [new DueReminder(new TickId(10, "k/a", "r"), "k", "a", new ReminderState { Name = "r", DueMs = 10 })], ulong.MaxValue, 10);

        for (ulong now = 10; now < 10_000; now = clock.WakeAtMs) clock.Ended(Assert.Single(clock.Next(now)).Due.Id, failure, now);

        Assert.Empty(clock.TakeProgress().DeadTicks);
    }

    [Fact]
    public void A_grain_gets_one_tick_at_a_time_and_a_failing_tick_blocks_no_others()
    {
        var clock = new ReminderClock(new DeliveryLimits());
        clock.Set(1);
        clock.TryBeginRead(1, out _);
        clock.ReadCompleted([
            .. new[] { "a", "b", "c" }.Select(
                name => new DueReminder(new TickId(1, name == "c" ? "k/2" : "k/1", name), "k", "", new ReminderState { Name = name, DueMs = 1 })),
        ], ulong.MaxValue, 1);
        var first = clock.Next(1);
        Assert.Equal(["a", "c"], first.Select(o => o.Tick.Name));
        clock.Ended(first[0].Due.Id, Failures.NotExecuted(ErrorCode.GrainFailed, "as planned"), 1);
        clock.Ended(first[1].Due.Id, null, 1);
        var second = Assert.Single(clock.Next(1));
        Assert.Equal("b", second.Tick.Name);
        Assert.Empty(clock.Next(clock.WakeAtMs)); // it waits for the other one now
        clock.Ended(second.Due.Id, null, 100);
        Assert.Equal("a", Assert.Single(clock.Next(100)).Tick.Name);
    }

    [Fact]
    public void Invalid_names_times_and_schedules_are_rejected_with_the_argument_name()
    {
        var grain = new Reminding();
        var turns = new GrainTurns(grain, "k", "a", new Epoch(1, 1, 2), StoredGrain.New);
        string Try(Action<Reminding> what)
        {
            grain.What = () => what(grain);
            var (request, _) = turns.Read(new Empty());
            return turns.Run(request!, DateTimeOffset.UnixEpoch.AddDays(1)).Failure?.Message ?? "";
        }

        Assert.Contains("name has 0 characters", Try(g => g.Every("", TimeSpan.FromSeconds(1))), StringComparison.Ordinal);
        Assert.Contains("period must be at least 1 s", Try(g => g.Every("r", TimeSpan.FromMilliseconds(999))), StringComparison.Ordinal);
        Assert.Contains("cron 'soon'", Try(g => g.Calendar("soon", "")), StringComparison.Ordinal);
        Assert.Contains("timeZone 'Mars'", Try(g => g.Calendar("0 0 * * *", "Mars")), StringComparison.Ordinal);
        Assert.Contains("has no future occurrence", Try(g => g.Calendar("0 0 30 2 *", "")), StringComparison.Ordinal);
        Assert.Contains("at most 100 reminders", Try(g =>
        {
            for (var i = 0; i <= ReplicatedGrain.MaxReminders; i++) g.Every($"{i}", TimeSpan.FromSeconds(1));
        }), StringComparison.Ordinal);
        Assert.Equal("", Try(g =>
        {
            g.Every("r", TimeSpan.FromSeconds(2));
            Assert.Equal(("r", DateTimeOffset.UnixEpoch.AddDays(1).AddSeconds(2), true), (g.All[0].Name, g.All[0].Due, g.All[0].Repeats));
        }));
    }

    sealed class Reminding : ReplicatedGrain<Int64Value>
    {
        public Reminding() => On<Empty>(_ => What());

        public Action What { get; set; } = () => { };

        public IReadOnlyList<GrainReminder> All => Reminders;

        public void Every(string name, TimeSpan period) => RemindEvery(name, period, new Empty());

        public void Calendar(string cron, string zone) => RemindByCalendar("r", cron, zone, new Empty());
    }
}
