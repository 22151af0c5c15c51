using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Reminder ticks whose grain is not deployed yet, or fails, on a real state and virtual time.</summary>
public class DelayedRemindersTests
{
    const ulong Minute = 60_000;

    static readonly Failure Throws = Failures.NotExecuted(ErrorCode.GrainFailed, "the mail server is down");
    static readonly Failure NotDeployed = DeploymentFailures.Of(ErrorCode.UnknownKind, "no such kind");

    static readonly ByteString Arguments = ByteString.CopyFromUtf8("arguments");

    readonly GrainStatePart _part = new();
    readonly List<TickId> _ticked = [];
    DeliveryLimits _limits = new();
    ReminderClock _clock = null!;
    Func<TickId, Failure?> _handler = _ => null;
    ulong _nowMs = 1;
    ulong _index;

    public DelayedRemindersTests() => Lead();

    IEnumerable<DeadLetter> Letters => _part.AllDeadLetters();

    [Theory]
    [InlineData(MissedTicks.Once, 1)]
    [InlineData(MissedTicks.All, 10)]
    [InlineData(MissedTicks.Skip, 0)]
    public void Ticks_that_waited_for_a_deployment_are_skipped_only_if_the_reminder_says_so(MissedTicks missed, int expected)
    {
        Remind("a", Minute, new ReminderSchedule { PeriodMs = Minute, Missed = missed });
        _handler = _ => NotDeployed;
        Run((10 * Minute) + 30_000);
        _handler = _ => null;
        Run(10_000);
        Assert.Equal((expected, 11 * Minute), (_ticked.Count, DueOf("a")));
        Assert.Empty(Letters);
    }

    [Theory]
    [InlineData(MissedTicks.Once)]
    [InlineData(MissedTicks.Skip)]
    public void A_failing_tick_becomes_a_dead_letter_across_leader_changes_and_its_reminder_keeps_its_schedule(MissedTicks missed)
    {
        Remind("a", 1_000, new ReminderSchedule { PeriodMs = 10 * Minute, Missed = missed });
        _handler = _ => Throws;
        for (var leader = 0; leader < 5; leader++)
        {
            Lead();
            Run(15_000);
        }

        var letter = Assert.Single(Letters);
        Assert.Equal(
            ("r", 1_000ul, "a", "ring", "arguments"),
            (letter.Reminder, letter.DueMs, letter.Identity, letter.MessageType, letter.Message.ToStringUtf8()));
        Assert.Equal(1_000 + (10 * Minute), DueOf("a"));
        Assert.Null(_part.Find("k", "a").Reminders.Find("r")!.Attempts);
    }

    [Fact]
    public void A_failing_tick_stays_due_while_it_cannot_become_a_dead_letter()
    {
        _limits = new DeliveryLimits { MaxDeadLetterBytes = 10 };
        Lead();
        Remind("a", 1_000);
        _handler = _ => Throws;
        Run(10 * Minute);
        Assert.Equal(DelayReason.QueueFull, Assert.Single(_clock.TakeDelays()).Retry.Reason);
        Assert.NotNull(_part.Find("k", "a").Reminders.Find("r")!.Attempts);
        _handler = _ => null;
        Run(10_000);
        Assert.Single(_ticked);
    }

    [Fact]
    public void More_waiting_ticks_than_the_window_holds_do_not_postpone_other_reminders()
    {
        for (var i = 0; i < 2 * _limits.MaxDeliveriesInFlight; i++) Remind($"new {i}", 1_000);
        Remind("old", 2_000);
        _handler = tick => tick.Grain == "k/old" ? null : NotDeployed;
        Run(2_000);
        Assert.Equal("k/old", Assert.Single(_ticked).Grain);
        Assert.False(_clock.IsBacklogFull);
    }

    [Fact]
    public void A_waiting_tick_whose_reminder_was_canceled_is_forgotten()
    {
        Remind("a", 1_000);
        _handler = _ => NotDeployed;
        Run(Minute);
        Assert.Single(_clock.TakeDelays());
        Turn("a", new TurnEffects { Reminders = { new ReminderChange { Name = "r", Cancel = true } } });
        Run(Minute);
        Assert.Equal((0, 0), (_clock.Count, _clock.TakeDelays().Count));
    }

    /// <remarks>Like a storage node, this process has no ICU, which .NET needs to translate such a name.</remarks>
    [Fact]
    public void A_reminder_with_the_Windows_name_of_a_time_zone_ticks_in_that_zone()
    {
        Lead();
        Remind("a", Minute, new ReminderSchedule { Cron = "0 9 * * *", TimeZone = "W. Europe Standard Time" });
        Run(2 * Minute);
        Assert.Equal((1, 8 * 60 * Minute), (_ticked.Count, DueOf("a")));
    }

    [Theory]
    [InlineData(MissedTicks.Once)]
    [InlineData(MissedTicks.Skip)]
    public void A_reminder_whose_time_zone_is_missing_waits_and_is_reported(MissedTicks missed)
    {
        _limits = _limits with { DeploymentPatienceMs = 1_000 };
        Lead();
        Remind("a", Minute, new ReminderSchedule { Cron = "* * * * *", TimeZone = "Europe/Atlantis", Missed = missed });
        Run(5 * Minute);
        Assert.Equal((0, Minute), (_ticked.Count, DueOf("a")));
        Assert.Empty(Letters);

        var delays = _clock.TakeDelays();
        Assert.Contains("Europe/Atlantis", Assert.Single(delays).Retry.Last.Message, StringComparison.Ordinal);
        var report = new DelayReport(0, delays, areRemindersPostponed: false, long.MaxValue);
        var conditions = DeliveryConditions.Of(() => report.Summary, TimeProvider.System);
        var warning = Assert.Single(conditions, c => c.Look(false) is not null);
        Assert.Equal("time_zone_missing", warning.Name);

        Remind("a", 6 * Minute, new ReminderSchedule { Cron = "* * * * *", Missed = missed });
        Run(Minute);
        Assert.Equal((1, 0), (_ticked.Count, _clock.TakeDelays().Count));
    }

    [Fact]
    public void A_skip_that_a_lock_has_prevented_is_retried()
    {
        Remind("a", Minute, new ReminderSchedule { PeriodMs = Minute, Missed = MissedTicks.Skip });
        _nowMs = Minute + 30_000;
        _part.Locks.Add(new GrainLock { Turn = new() { Kind = "k", Identity = "a" } });
        Run(2_000);
        Assert.Equal(Minute, DueOf("a"));

        _part.Locks.Remove("k/a");
        Run(Minute);
        Assert.Equal((1, 3 * Minute), (_ticked.Count, DueOf("a")));
    }

    ulong DueOf(string identity) => _part.Find("k", identity).Reminders.Find("r")!.DueMs;

    void Lead()
    {
        var clock = _clock = new ReminderClock(_limits);
        clock.Set(0);
        _part.Watch(applied => clock.Set(applied.EarliestDueMs));
    }

    void Remind(string identity, ulong dueMs, ReminderSchedule? schedule = null) => Turn(identity, new TurnEffects
    {
        Reminders =
        {
            new ReminderChange { Name = "r", DueMs = dueMs, Schedule = schedule, MessageType = "ring", Message = Arguments },
        },
    });

    void Turn(string identity, TurnEffects effects) => Apply(EffectsModel.Turn(identity, _part.Find("k", identity).Version, effects));

    void Apply(GrainCommand command) => Assert.Null(_part.Apply(command, new ApplyContext(++_index, 1, _nowMs)).Failure);

    void Run(ulong durationMs)
    {
        var endMs = _nowMs + durationMs;
        while (true)
        {
            _clock.DeadLetters = new DeadLetterCapacity(_limits.MaxDeadLetterBytes - _part.DeadLetters.Totals.Bytes);
            if (_clock.TryBeginRead(_nowMs, out var atMost))
                _clock.ReadCompleted(_part.FindDue(_nowMs, atMost, _clock.Known, out var next), next, _nowMs);
            _clock.Forget(_clock.TakeToVerify(_nowMs).Where(tick => !_part.IsDue(tick)));
            var orders = _clock.Next(_nowMs);
            foreach (var order in orders) Tick(order);
            var progress = _clock.TakeProgress();
            var isIdle = orders.Count == 0 && progress.CalculateSize() == 0;
            Apply(new GrainCommand { Progress = new EffectsProgress(progress) { MaxDeadLetterBytes = _limits.MaxDeadLetterBytes } });
            _clock.Committed(progress, _nowMs);
            if (isIdle && _nowMs == endMs) return;
            if (isIdle) _nowMs = Math.Clamp(_clock.WakeAtMs, _nowMs, endMs);
        }
    }

    void Tick(TickCommand order)
    {
        var failure = _handler(order.Due.Id);
        if (failure is null)
        {
            Turn(order.Due.Identity, new TurnEffects { Tick = order.Tick });
            _ticked.Add(order.Due.Id);
        }

        _clock.Ended(order.Due.Id, failure, _nowMs);
    }
}
