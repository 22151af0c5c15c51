using System.Globalization;
using ActorCluster.Grains.Effects;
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

    /// <summary>In 2027 the clocks of New York go from 2:00 to 3:00 on 14 March (7:00 UTC), and from 2:00 back to 1:00 on 7 November (6:00 UTC).</summary>
    [Fact]
    public void When_clocks_change_a_daily_reminder_comes_once_a_day_and_an_hourly_one_each_hour()
    {
        Assert.Equal(["03-13 07:30", "03-14 07:00", "03-15 06:30"], Next("30 2 * * *", "2027-03-13T00:00Z", 3));
        Assert.Equal(["11-06 05:30", "11-07 05:30", "11-08 06:30"], Next("30 1 * * *", "2027-11-06T00:00Z", 3));
        Assert.Equal(["11-07 04:30", "11-07 05:30", "11-07 06:30", "11-07 07:30"], Next("30 * * * *", "2027-11-07T04:00Z", 4));
    }

    [Theory]
    [InlineData(MissedTicks.Once, 1)]
    [InlineData(MissedTicks.Skip, 0)]
    [InlineData(MissedTicks.All, 40)]
    public void Ticks_that_nobody_could_carry_out_come_as_the_reminder_says(MissedTicks missed, int expected)
    {
        var reminder = new ReminderState { Name = "r", DueMs = 1_000, Schedule = new ReminderSchedule { PeriodMs = 1_000, Missed = missed } };
        var clock = new ReminderClock(new DeliveryLimits());
        const ulong now = 40_500;
        var ticks = 0;
        while (reminder.DueMs <= now)
        {
            clock.Set(reminder.DueMs);
            Assert.True(clock.TryLook(now, out _));
            var due = new DueReminder(new TickId(reminder.DueMs, "k/a", "r"), "k", "a", reminder);
            clock.Looked([due], ulong.MaxValue, now);
            var orders = clock.Next(now);
            var moved = clock.TakeMoved();
            ticks += orders.Count;
            var tick = orders.Count > 0 ? orders[0].Tick : Assert.Single(moved).Tick;
            if (orders.Count > 0) clock.Ended(due.Id, null, now);
            clock.Committed(moved);
            reminder = new ReminderState(reminder) { DueMs = tick.NextDueMs };
        }

        Assert.Equal((expected, 41_000ul, 0), (ticks, reminder.DueMs, clock.Count));
    }

    [Fact]
    public void A_tick_on_which_the_grain_fails_is_tried_again_and_then_given_up()
    {
        var clock = new ReminderClock(new DeliveryLimits { PatienceMs = 1_000 });
        clock.Set(10);
        Assert.Equal(10ul, clock.WakeAtMs);
        Assert.False(clock.TryLook(9, out _));
        Assert.True(clock.TryLook(10, out _));
        Assert.Equal(ulong.MaxValue, clock.WakeAtMs);
        var due = new DueReminder(new TickId(10, "k/a", "r"), "k", "a", new ReminderState { Name = "r", DueMs = 10 });
        clock.Looked([due], 5_000_000, 10);
        var order = Assert.Single(clock.Next(10));
        var attempts = 0;
        ulong now = 10;
        for (; clock.TakeMoved() is not [var moved]; attempts++)
        {
            clock.Ended(order.Due.Id, Failures.NotExecuted(ErrorCode.GrainFailed, "as planned"), now);
            if (clock.Next(now).Count > 0) Assert.Fail("without a pause");
            if (clock.WakeAtMs < 5_000_000) now = clock.WakeAtMs;
            if (clock.Next(now).Count == 0) break;
        }

        Assert.InRange(attempts, 4, 10);
        Assert.Equal("as planned", Assert.Single(clock.TakeGivenUp()).Reason);
        Assert.Equal(0ul, Assert.Single(clock.TakeMoved()).Tick.NextDueMs);
    }

    [Fact]
    public void A_tick_is_not_given_up_because_its_handler_cannot_reach_what_it_calls()
    {
        var failure = Failures.OfHandler("k", "a", "r", new Actors.GrainCallException(Failures.Unknown(ErrorCode.DeadlineExceeded, "as planned")));
        var clock = new ReminderClock(new DeliveryLimits { PatienceMs = 1_000 });
        clock.Set(10);
        clock.TryLook(10, out _);
        clock.Looked([new DueReminder(new TickId(10, "k/a", "r"), "k", "a", new ReminderState { Name = "r", DueMs = 10 })], ulong.MaxValue, 10);

        for (ulong now = 10; now < 10_000; now = clock.WakeAtMs) clock.Ended(Assert.Single(clock.Next(now)).Due.Id, failure, now);

        Assert.Empty(clock.TakeGivenUp());
    }

    [Fact]
    public void A_grain_gets_one_tick_at_a_time_and_one_that_fails_holds_no_other_back()
    {
        var clock = new ReminderClock(new DeliveryLimits());
        clock.Set(1);
        clock.TryLook(1, out _);
        clock.Looked([.. new[] { "a", "b", "c" }.Select(name => new DueReminder(new TickId(1, name == "c" ? "k/2" : "k/1", name), "k", "", new ReminderState { Name = name, DueMs = 1 }))], ulong.MaxValue, 1);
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
    public void Wrong_names_times_and_calendars_are_refused_by_name()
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
        Assert.Contains("names no day that comes", Try(g => g.Calendar("0 0 30 2 *", "")), StringComparison.Ordinal);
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
