using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Effects;

/// <summary>A reminder's message is to be handed to its grain on this node.</summary>
/// <param name="Due">The reminder.</param>
/// <param name="Tick">What the turn settles.</param>
sealed record TickOrder(DueReminder Due, ReminderTick Tick);

/// <summary>A tick was given up because the grain fails on it.</summary>
sealed record TickGivenUp(DueReminder Due, string Reason);

/// <summary>
/// What the leader of a partition does about reminders, and when it looks for the next. Pure: the reminders stay in the partition's state, and only those whose time has come are known
/// here; so waiting ones cost nothing. A grain gets one tick at a time: more would only wait there, and be repeated for having waited too long.
/// </summary>
/// <param name="limits">Windows and pauses.</param>
sealed class ReminderClock(DeliveryLimits limits)
{
    /// <summary>A tick that is later than that was missed: nobody could carry it out when it was due.</summary>
    public const ulong MissedAfterMs = 10_000;

    readonly Dictionary<TickId, Active> _active = [];
    readonly PriorityQueue<Active, ulong> _paused = new();

    /// <summary>By grain: ticks that wait for the one that is under way.</summary>
    readonly Dictionary<string, Queue<Active>> _lines = new(StringComparer.Ordinal);
    readonly List<Active> _ready = [];
    readonly List<MovedReminder> _moved = [];
    readonly List<TickGivenUp> _givenUp = [];
    ulong _lookAtMs = ulong.MaxValue;
    bool _isLooking;

    /// <summary>Ticks that are known and not settled.</summary>
    public int Count => _active.Count;

    /// <summary>When there is something to do although nothing happens; <see cref="ulong.MaxValue"/>: never.</summary>
    public ulong WakeAtMs => Math.Min(MayLook ? _lookAtMs : ulong.MaxValue, _paused.TryPeek(out _, out var at) ? at : ulong.MaxValue);

    /// <summary>Ticks that the state need not tell again.</summary>
    public IReadOnlySet<TickId> Known => _active.Keys.ToHashSet();

    bool MayLook => !_isLooking && _active.Count <= limits.MaxUnderWay / 2;

    /// <summary>A reminder is set for that time.</summary>
    public void Set(ulong dueMs) => _lookAtMs = Math.Min(_lookAtMs, dueMs);

    /// <summary>Whether the state is to be asked now for what is due; then <see cref="Looked"/> or <see cref="LookFailed"/> follows.</summary>
    /// <param name="nowMs">The leader's time, milliseconds since 1970.</param>
    /// <param name="atMost">How many reminders there is room for.</param>
    public bool TryLook(ulong nowMs, out int atMost)
    {
        atMost = limits.MaxUnderWay - _active.Count;
        if (!MayLook || _lookAtMs > nowMs) return false;
        (_isLooking, _lookAtMs) = (true, ulong.MaxValue);
        return true;
    }

    /// <summary>The state was not confirmed: it is asked again after a pause.</summary>
    public void LookFailed(ulong nowMs)
    {
        _isLooking = false;
        Set(nowMs + (ulong)limits.MaxPauseMs / 10);
    }

    /// <summary>What the state said.</summary>
    /// <param name="due">Reminders that are due and were not <see cref="Known"/>.</param>
    /// <param name="nextMs">When the next one is.</param>
    /// <param name="nowMs">The leader's time.</param>
    public void Looked(IReadOnlyList<DueReminder> due, ulong nextMs, ulong nowMs)
    {
        _isLooking = false;
        Set(nextMs);
        foreach (var reminder in due)
        {
            var active = new Active(reminder);
            if (!_active.TryAdd(reminder.Id, active)) continue;
            var isMissed = nowMs > reminder.Id.DueMs + MissedAfterMs;
            if (isMissed && reminder.Reminder.Schedule is { Missed: MissedTicks.Skip }) Move(active, nowMs);
            else Line(active);
        }
    }

    /// <summary>The ticks that are to be carried out now.</summary>
    public IReadOnlyList<TickOrder> Next(ulong nowMs)
    {
        while (_paused.TryPeek(out var active, out var at) && at <= nowMs)
        {
            _paused.Dequeue();
            Line(active);
        }

        TickOrder[] orders = [.. _ready.Select(active => new TickOrder(active.Due, TickOf(active.Due, nowMs)))];
        _ready.Clear();
        return orders;
    }

    /// <summary>A tick's turn has ended.</summary>
    /// <param name="id">Which.</param>
    /// <param name="failure">Null: it has had its effect.</param>
    /// <param name="nowMs">The leader's time.</param>
    public void Ended(TickId id, Failure? failure, ulong nowMs)
    {
        var active = _active[id];
        if (_lines[id.Grain].TryDequeue(out var next)) _ready.Add(next);
        else _lines.Remove(id.Grain);

        // Conflict: it is not due any more. Somebody cancelled or moved it, or an earlier attempt was committed after all.
        if (failure is null or { Code: ErrorCode.Conflict })
        {
            _active.Remove(id);
            return;
        }

        if (DeliveryLimits.IsRefusal(failure))
        {
            active.RefusedSinceMs ??= nowMs;
            if (nowMs - active.RefusedSinceMs >= (ulong)limits.PatienceMs)
            {
                _givenUp.Add(new TickGivenUp(active.Due, failure.Message));
                Move(active, nowMs);
                return;
            }
        }

        active.PauseMs = Math.Clamp(active.PauseMs * 2, (ulong)limits.MinPauseMs, (ulong)limits.MaxPauseMs);
        _paused.Enqueue(active, nowMs + active.PauseMs);
    }

    /// <summary>What is to be committed: ticks that do not come. Not called again before <see cref="Committed"/>.</summary>
    public IReadOnlyList<MovedReminder> TakeMoved()
    {
        MovedReminder[] moved = [.. _moved];
        _moved.Clear();
        return moved;
    }

    /// <summary>What <see cref="TakeMoved"/> gave is applied.</summary>
    public void Committed(IReadOnlyList<MovedReminder> moved)
    {
        foreach (var one in moved) _active.Remove(new TickId(one.Tick.DueMs, $"{one.Grain.Kind}/{one.Grain.Identity}", one.Tick.Name));
    }

    /// <summary>Ticks given up since the last time, for the log.</summary>
    public IReadOnlyList<TickGivenUp> TakeGivenUp()
    {
        TickGivenUp[] given = [.. _givenUp];
        _givenUp.Clear();
        return given;
    }

    void Line(Active active)
    {
        if (_lines.TryGetValue(active.Due.Id.Grain, out var line))
        {
            line.Enqueue(active);
            return;
        }

        _lines.Add(active.Due.Id.Grain, new Queue<Active>());
        _ready.Add(active);
    }

    void Move(Active active, ulong nowMs)
    {
        var due = active.Due;
        _moved.Add(new MovedReminder { Grain = new GrainRef { Kind = due.Kind, Identity = due.Identity }, Tick = TickOf(due, nowMs) });
    }

    static ReminderTick TickOf(DueReminder due, ulong nowMs)
    {
        var (schedule, dueMs) = (due.Reminder.Schedule, due.Id.DueMs);
        var after = schedule is { Missed: MissedTicks.All } ? dueMs : Math.Max(dueMs, nowMs);
        return new ReminderTick { Name = due.Id.Name, DueMs = dueMs, NextDueMs = Schedules.Next(schedule, dueMs, after) };
    }

    sealed class Active(DueReminder due)
    {
        public DueReminder Due => due;

        public ulong PauseMs { get; set; }

        public ulong? RefusedSinceMs { get; set; }
    }
}
