using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Records a turn's side effects, apart from its state and reply, and enforces their limits. They commit atomically with the turn's log entry.
/// </summary>
/// <param name="grain">The grain that runs the turn.</param>
/// <param name="before">The reminders that the turn begins from.</param>
sealed class EffectsOfTurn(ReplicatedGrain grain, ReminderSet before)
{
    readonly ReminderSet _before = before;
    ReminderSet _reminders = before;
    int _undone;

    public TurnEffects Recorded { get; private set; } = new();

    /// <summary>The number of effects that handlers have recorded.</summary>
    public int Revision => Recorded.Messages.Count + Recorded.Reminders.Count + _undone + (Recorded.DeleteState ? 1 : 0);

    public int RemindersSet => Recorded.Reminders.Count(change => !change.Cancel);

    /// <summary>The grain's reminders, including this turn's changes.</summary>
    public ReminderSet Reminders => Recorded.DeleteState ? ReminderSet.Empty : _reminders;

    /// <summary>Makes the turn's entry settle a reminder's tick, whatever the handler does.</summary>
    public void Settle(ReminderTick tick)
    {
        Recorded.Tick = tick;
        _reminders = _reminders.After(tick);
    }

    /// <summary>Returns a function that removes all later effects.</summary>
    public Action Savepoint()
    {
        var recorded = Recorded.Clone();
        var (reminders, undone) = (_reminders, _undone);
        return () =>
        {
            Recorded = recorded.Clone();
            (_reminders, _undone) = (reminders, undone);
        };
    }

    public void Send(string kind, string identity, string messageType, ByteString message, string idempotencyKey = "", OutboxReceipt? receipt = null)
    {
        CheckSize(CallLimits.CheckIdempotencyKey(idempotencyKey), nameof(idempotencyKey));
        if (GrainAddress.CheckKind(kind) is { } badKind) throw new ArgumentException(badKind, nameof(kind));
        CheckSize(Keyspace.RequestValidation.CheckKey(identity), nameof(identity));
        CheckSize(Keyspace.RequestValidation.CheckValue("message", message.Length), nameof(message));
        if (Recorded.Messages.Count >= ReplicatedGrain.MaxMessagesPerTurn)
            throw new InvalidOperationException($"a turn can send at most {ReplicatedGrain.MaxMessagesPerTurn} messages");

        Recorded.Messages.Add(new OutgoingMessage
        {
            Partition = grain.Scope.PartitionOf(identity),
            Kind = kind,
            Identity = identity,
            MessageType = messageType,
            Message = message,
            TraceParent = GrainTracing.Sent,
            IdempotencyKey = idempotencyKey,
            Receipt = receipt is null ? null : new OutboxReceipt(receipt) { Partition = grain.Scope.PartitionOf(grain.Identity) },
            Context = RequestContext.Current,
        });
    }

    public void Remind(string name, DateTimeOffset at, IMessage message, ReminderSchedule? schedule = null) =>
        Remind(name, Milliseconds(at), message, schedule);

    public void RemindByCalendar(string name, string cron, string timeZone, IMessage message, MissedTicks missed)
    {
        if (Schedules.Check(cron, timeZone) is { } wrong)
            throw new ArgumentException(wrong, wrong.StartsWith("cron", StringComparison.Ordinal) ? nameof(cron) : nameof(timeZone));
        var schedule = new ReminderSchedule { Cron = cron, TimeZone = timeZone, Missed = missed };
        var now = Milliseconds(grain.Now);
        var due = Schedules.Next(schedule, now, now);
        if (due == 0) throw new ArgumentException($"cron '{cron}' has no future occurrence", nameof(cron));
        Remind(name, due, message, schedule);
    }

    public void CancelReminder(string name)
    {
        if (Reminders.Find(name) is not null) Change(new ReminderChange { Name = name, Cancel = true });
    }

    void Remind(string name, ulong dueMs, IMessage message, ReminderSchedule? schedule)
    {
        if (name.Length is 0 or > ReplicatedGrain.MaxReminderName)
            throw new ArgumentException($"name has {name.Length} characters; 1 to {ReplicatedGrain.MaxReminderName} are allowed", nameof(name));
        var (type, bytes) = message is GrainCall call
            ? (call.MessageType, call.Message)
            : (message.Descriptor.FullName, ProtobufRoundTrip.Write(message));
        if (bytes.Length > ReplicatedGrain.MaxReminderBytes)
            throw new ArgumentException(
                $"message has {bytes.Length} bytes; the limit for a reminder is {ReplicatedGrain.MaxReminderBytes}",
                nameof(message));
        if (Reminders.Count >= ReplicatedGrain.MaxReminders && Reminders.Find(name) is null)
            throw new InvalidOperationException($"a grain can have at most {ReplicatedGrain.MaxReminders} reminders");
        // The due time must be in the future, so that it differs from the tick that this turn may be handling.
        dueMs = Math.Max(dueMs, Math.Max(Milliseconds(grain.Now), Recorded.Tick?.DueMs ?? 0) + 1);
        var change = new ReminderChange
        {
            Name = name,
            DueMs = dueMs,
            MessageType = type,
            Message = bytes,
            Schedule = schedule,
            TraceParent = GrainTracing.Sent,
        };
        if (Recorded.Tick?.Name == name || _before.Find(name) is not { } replaced) Change(change);
        else if (Turn.Current?.Request.Origin == CallOrigin.Lifecycle) Renew(replaced, change);
        else Replace(replaced, change);
    }

    /// <summary>An activation that sets a reminder again must neither drop the tick that has caused it nor postpone a schedule.</summary>
    void Renew(ReminderState replaced, ReminderChange change)
    {
        var keepsSchedule = change.Schedule is not null && change.Schedule.Equals(replaced.Schedule) && replaced.DueMs <= change.DueMs;
        if (keepsSchedule && change.MessageType == replaced.MessageType && change.Message.Equals(replaced.Message))
        {
            Restore(replaced);
        }
        else if (replaced.DueMs <= Milliseconds(grain.Now))
        {
            Restore(replaced);
            change.AfterTick = true;
            Change(change);
        }
        else
        {
            // A period with jitter differs in every activation. Without a first delay of its own, it names no particular time.
            var isUnanchored = change.Schedule is { PeriodMs: > 0 and var period } && change.DueMs == Milliseconds(grain.Now) + period;
            if (keepsSchedule || (isUnanchored && replaced.Schedule is not null)) change.DueMs = Math.Min(change.DueMs, replaced.DueMs);
            Replace(replaced, change);
        }
    }

    /// <summary>The calls of an interrupted tick have taken effect, so the new reminder's tick must be the same call.</summary>
    void Replace(ReminderState replaced, ReminderChange change)
    {
        change.ContinuesTick = replaced.FirstDueMs > 0 || replaced.DueMs <= grain.InterruptedUntilMs;
        if (change.ContinuesTick) Restore(replaced);
        Change(change);
    }

    /// <summary>Undoes this turn's changes of a reminder, such as its cancellation.</summary>
    void Restore(ReminderState reminder)
    {
        if (ReferenceEquals(_reminders.Find(reminder.Name), reminder)) return;
        var others = Recorded.Reminders.Where(change => change.Name != reminder.Name).ToList();
        _undone += Recorded.Reminders.Count - others.Count;
        Recorded.Reminders.Clear();
        Recorded.Reminders.Add(others);
        _reminders = _before.After(Recorded);
    }

    void Change(ReminderChange change)
    {
        Recorded.Reminders.Add(change);
        _reminders = _reminders.With(change);
    }

    static ulong Milliseconds(DateTimeOffset time) => (ulong)Math.Max(0, time.ToUnixTimeMilliseconds());

    static void CheckSize(Failure? failure, string argument)
    {
        if (failure is not null) throw new ArgumentException(failure.Message, argument);
    }
}
