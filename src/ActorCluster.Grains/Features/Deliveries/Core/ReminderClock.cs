using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>A request to deliver a reminder's message to its grain on this node.</summary>
/// <param name="Due">The reminder.</param>
/// <param name="Tick">The tick that the turn settles.</param>
sealed record TickCommand(DueReminder Due, ReminderTick Tick)
{
    /// <inheritdoc cref="GrainCall.Round"/>
    public ulong Round { get; init; }

    /// <inheritdoc cref="GrainCall.MayHaveRun"/>
    public bool MayHaveRun { get; init; }

    /// <summary>Gets the failed attempts, or null.</summary>
    public DeliveryAttempts? Attempts { get; init; }
}

/// <summary>
/// Decides what the leader of a partition does about reminders, and when it reads the next ones. It is pure. The reminders stay in the partition's
/// state, and only those that are due are known here. A grain gets one tick at a time: further ticks would only wait in its mailbox and time out.
/// </summary>
/// <param name="limits">The windows and pauses.</param>
sealed class ReminderClock(DeliveryLimits limits)
{
    /// <summary>A tick that is later than this counts as missed.</summary>
    public const ulong MissedAfterMs = 10_000;

    readonly Dictionary<TickId, Active> _active = [];
    readonly PriorityQueue<Active, ulong> _paused = new();

    /// <summary>The ticks that have a reason to report.</summary>
    readonly HashSet<Active> _delayed = [];

    /// <summary>For each grain with a tick in flight, the ticks that wait for it.</summary>
    readonly Dictionary<string, Queue<Active>> _lines = new(StringComparer.Ordinal);
    readonly List<Active> _ready = [];

    /// <summary>The progress that is not proposed yet, one item each, in order.</summary>
    readonly Queue<EffectsProgress> _progress = new();
    ulong _readAtMs = ulong.MaxValue;
    ulong _verifyAtMs;

    /// <summary>When this leader began. An earlier leader may have started the ticks that were due by then.</summary>
    ulong? _beganMs;
    bool _isReading;

    /// <summary>The delayed ticks that do not count toward the window, so that they do not hold back other reminders.</summary>
    (int Count, long Bytes) _backlog;

    /// <summary>Gets or sets what is known about the dead-letter queue.</summary>
    public DeadLetterCapacity DeadLetters { get; set; }

    /// <summary>Gets the number of ticks that are known and not settled.</summary>
    public int Count => _active.Count;

    /// <summary>Gets whether <see cref="TakeDelays"/> would return something new.</summary>
    public bool HaveDelaysChanged { get; private set; }

    /// <summary>Gets whether delayed ticks fill both the backlog and the window, so that other reminders are postponed.</summary>
    public bool IsBacklogFull => _delayed.Count - _backlog.Count > limits.MaxDeliveriesInFlight / 2;

    /// <summary>Gets the time at which there is work without any event, or <see cref="ulong.MaxValue"/>.</summary>
    public ulong WakeAtMs => Math.Min(MayRead ? _readAtMs : ulong.MaxValue, MayRetry && _paused.TryPeek(out _, out var at) ? at : ulong.MaxValue);

    /// <summary>Gets the ticks that the state need not return again.</summary>
    public IReadOnlySet<TickId> Known => _active.Keys.ToHashSet();

    int InWindow => _active.Count - _backlog.Count;

    bool MayRead => !_isReading && InWindow <= limits.MaxDeliveriesInFlight / 2;

    bool MayRetry => _lines.Count < limits.MaxDeliveriesInFlight;

    /// <summary>Reports that a reminder is set for a time.</summary>
    public void Set(ulong dueMs) => _readAtMs = Math.Min(_readAtMs, dueMs);

    /// <summary>Returns whether to read the due reminders now. If so, <see cref="ReadCompleted"/> or <see cref="ReadFailed"/> must follow.</summary>
    /// <param name="nowMs">The leader's time in milliseconds since 1970.</param>
    /// <param name="atMost">The number of reminders that fit into the window.</param>
    public bool TryBeginRead(ulong nowMs, out int atMost)
    {
        atMost = limits.MaxDeliveriesInFlight - InWindow;
        if (!MayRead || _readAtMs > nowMs) return false;
        (_isReading, _readAtMs) = (true, ulong.MaxValue);
        return true;
    }

    /// <summary>Reports that the read was not confirmed. It is retried after a pause.</summary>
    public void ReadFailed(ulong nowMs)
    {
        _isReading = false;
        Set(nowMs + (ulong)limits.MaxPauseMs / 10);
    }

    /// <summary>Takes the result of the read.</summary>
    /// <param name="due">The reminders that are due and were not <see cref="Known"/>.</param>
    /// <param name="nextMs">The time of the next reminder.</param>
    /// <param name="nowMs">The leader's time.</param>
    public void ReadCompleted(IReadOnlyList<DueReminder> due, ulong nextMs, ulong nowMs)
    {
        _isReading = false;
        Set(nextMs);
        foreach (var reminder in due)
        {
            var active = new Active(reminder);
            if (_active.TryAdd(reminder.Id, active)) Admit(active, nowMs);
        }
    }

    /// <summary>Returns the ticks to deliver now.</summary>
    public IReadOnlyList<TickCommand> Next(ulong nowMs)
    {
        _beganMs ??= nowMs;
        while (MayRetry && _paused.TryPeek(out var active, out var at) && at <= nowMs)
        {
            _paused.Dequeue();
            if (active.IsObsolete) Remove(active.Due.Id);
            else if (active.Retry!.Reason == DelayReason.TimeZoneMissing) Admit(active, nowMs);
            else Line(active);
        }

        TickCommand[] orders = [.. _ready.Select(active => CommandOf(active, nowMs))];
        _ready.Clear();
        return orders;
    }

    /// <summary>Takes the result of a tick's turn.</summary>
    /// <param name="id">The tick.</param>
    /// <param name="failure">The failure, or null if the tick has taken effect.</param>
    /// <param name="nowMs">The leader's time.</param>
    public void Ended(TickId id, Failure? failure, ulong nowMs)
    {
        var active = _active[id];
        if (_lines[id.Grain].TryDequeue(out var next)) _ready.Add(next);
        else _lines.Remove(id.Grain);

        // A conflict means that the tick is no longer due: it was canceled or moved, or an earlier attempt did commit.
        if (failure is null or { Code: ErrorCode.Conflict }) Remove(id);
        else if (DeliveryLimits.AwaitsDeployment(failure) && IsSkipped(active.Due, nowMs)) Skip(active, nowMs);
        else Fail(active, failure, nowMs);
    }

    /// <summary>
    /// Returns the delayed ticks when it is time to check that they are still due. A tick that fails before its commit never learns that its reminder
    /// was canceled.
    /// </summary>
    public IReadOnlyList<TickId> TakeToVerify(ulong nowMs)
    {
        if (_delayed.Count == 0 || nowMs < _verifyAtMs) return [];
        _verifyAtMs = nowMs + (ulong)limits.MaxPauseMs;
        return [.. _delayed.Select(active => active.Due.Id)];
    }

    /// <summary>Stops retrying ticks that are no longer due.</summary>
    public void Forget(IEnumerable<TickId> obsolete)
    {
        foreach (var id in obsolete)
            if (_active.TryGetValue(id, out var active)) active.IsObsolete = true;
    }

    /// <summary>Returns the progress to commit next, as much as one entry may hold.</summary>
    public EffectsProgress TakeProgress()
    {
        var progress = new EffectsProgress();
        for (var bytes = 0; bytes < limits.EntryBytes && _progress.TryDequeue(out var item); bytes += item.CalculateSize()) progress.MergeFrom(item);
        return progress;
    }

    /// <summary>Reports that the result of <see cref="TakeProgress"/> is applied.</summary>
    public void Committed(EffectsProgress progress, ulong nowMs)
    {
        // A skipped tick is still due if a transaction had locked its grain.
        if (progress.Moved.Count > 0) Set(nowMs + ((ulong)limits.MaxPauseMs / 10));
        foreach (var moved in progress.Moved) Remove(IdOf(moved.Grain, moved.Tick));
        foreach (var dead in progress.DeadTicks)
        {
            Remove(IdOf(dead.Grain, dead.Tick));
            Set(dead.Tick.DueMs); // The tick is still due if the queue was full.
        }
    }

    /// <summary>Returns the ticks that are being retried.</summary>
    public IReadOnlyList<Delay> TakeDelays()
    {
        HaveDelaysChanged = false;
        return [.. _delayed.Select(active => new Delay(active.Due.Kind, active.Due.Reminder.MessageType, active.Retry!, Messages: 0, Bytes: 0))];
    }

    /// <summary>
    /// Delivers or skips a tick. Both move the reminder to its next time, which needs the time zone. Without it the tick waits until the zone is
    /// installed or another node leads the partition.
    /// </summary>
    void Admit(Active active, ulong nowMs)
    {
        var reminder = active.Due.Reminder;
        if (Schedules.CheckTimeZone(reminder.Schedule?.TimeZone ?? "") is { } missing)
        {
            var retry = active.Retry ??= new DeliveryRetry(reminder.Attempts, limits);
            retry.RecordMissingTimeZone(missing, nowMs);
            MarkDelayed(active);
            _paused.Enqueue(active, nowMs + (ulong)retry.NextPauseMs(_delayed.Count));
            return;
        }

        // The wait for the time zone does not count as an attempt.
        active.Retry = null;
        HaveDelaysChanged |= _delayed.Remove(active);
        ReleaseBacklog(active);
        // A tick whose handler has been failing was not missed: it continues toward the dead-letter queue.
        if (reminder.Attempts is not { FailingSinceMs: > 0 } && IsSkipped(active.Due, nowMs)) Skip(active, nowMs);
        else Line(active);
    }

    TickCommand CommandOf(Active active, ulong nowMs) => new(active.Due, TickOf(active.Due, nowMs))
    {
        Round = active.Round,
        Attempts = active.Retry?.Attempts ?? active.Due.Reminder.Attempts,
        MayHaveRun = active.MayHaveRun || active.Due.Reminder.FirstDueMs > 0 || active.Due.Id.DueMs <= _beganMs,
    };

    void Fail(Active active, Failure failure, ulong nowMs)
    {
        var (due, grain) = (active.Due, GrainOf(active.Due));
        var retry = active.Retry ??= new DeliveryRetry(due.Reminder.Attempts, limits);
        retry.Record(failure, nowMs);
        retry.NoteRun(isInherited: due.Id.DueMs <= _beganMs);
        active.MayHaveRun |= failure.Outcome == OutcomeKind.Unknown;
        var tick = new ReminderTick { Name = due.Id.Name, DueMs = due.Id.DueMs };
        var failed = new FailedTick { Grain = grain, Tick = tick, Attempts = retry.Attempts };
        if (retry.IsExhausted
            && retry.FitsInto(DeadLetters, DeadLetterQueue.BytesOf(DeadLetterQueue.LetterOf(grain, due.Reminder, failed.Attempts, retry.Last))))
        {
            _progress.Enqueue(new EffectsProgress { DeadTicks = { new FailedTick(failed) { Tick = TickOf(due, nowMs), Failure = retry.Last } } });
            return;
        }

        if (retry.ShouldStore) _progress.Enqueue(new EffectsProgress { FailedTicks = { failed } });
        if (retry.Reason != DelayReason.Unspecified) MarkDelayed(active);
        _paused.Enqueue(active, nowMs + (ulong)retry.NextPauseMs(_delayed.Count));
    }

    void MarkDelayed(Active active)
    {
        HaveDelaysChanged = true;
        _delayed.Add(active);
        if (active.IsInBacklog || _backlog.Bytes + active.Bytes > limits.MaxBacklogBytes) return;
        active.IsInBacklog = true;
        _backlog = (_backlog.Count + 1, _backlog.Bytes + active.Bytes);
    }

    void Remove(TickId id)
    {
        if (!_active.Remove(id, out var active)) return;
        HaveDelaysChanged |= _delayed.Remove(active);
        ReleaseBacklog(active);
    }

    void ReleaseBacklog(Active active)
    {
        if (active.IsInBacklog) _backlog = (_backlog.Count - 1, _backlog.Bytes - active.Bytes);
        active.IsInBacklog = false;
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

    void Skip(Active active, ulong nowMs) =>
        _progress.Enqueue(new EffectsProgress { Moved = { new MovedReminder { Grain = GrainOf(active.Due), Tick = TickOf(active.Due, nowMs) } } });

    static bool IsSkipped(DueReminder due, ulong nowMs) =>
        due.Reminder.Schedule is { Missed: MissedTicks.Skip } && nowMs > due.Id.DueMs + MissedAfterMs;

    static GrainRef GrainOf(DueReminder due) => new() { Kind = due.Kind, Identity = due.Identity };

    static TickId IdOf(GrainRef grain, ReminderTick tick) => new(tick.DueMs, GrainStatePart.KeyOf(grain.Kind, grain.Identity), tick.Name);

    static ReminderTick TickOf(DueReminder due, ulong nowMs)
    {
        var (schedule, dueMs) = (due.Reminder.Schedule, due.Id.DueMs);
        var after = schedule is { Missed: MissedTicks.All } ? dueMs : Math.Max(dueMs, nowMs);
        var nextMs = Schedules.Next(schedule, dueMs, after);
        return new ReminderTick { Name = due.Id.Name, DueMs = dueMs, NextDueMs = nextMs, FirstDueMs = due.Reminder.FirstDueMs };
    }

    sealed class Active(DueReminder due)
    {
        public DueReminder Due => due;

        public long Bytes => DeliveryLimits.OverheadBytes + due.Reminder.Message.Length;

        public DeliveryRetry? Retry { get; set; }

        /// <summary>A reminder can be set again with the same name and time, and that is another call.</summary>
        public ulong Round => due.Reminder.Serial ^ ((ulong)(Retry?.FailedRuns ?? due.Reminder.Attempts?.FailedRuns ?? 0) << 48);

        public bool MayHaveRun { get; set; }

        public bool IsInBacklog { get; set; }

        public bool IsObsolete { get; set; }
    }
}
