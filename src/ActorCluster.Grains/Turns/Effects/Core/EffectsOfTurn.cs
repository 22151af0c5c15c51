using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Effects;

/// <summary>
/// Records a turn's side effects, apart from its state and reply, and enforces their limits. They commit atomically with the turn's log entry.
/// </summary>
/// <param name="grain">The grain that runs the turn.</param>
/// <param name="before">The reminders that the turn begins from.</param>
/// <param name="effects">The message in which the effects are recorded.</param>
sealed class EffectsOfTurn(ReplicatedGrain grain, ReminderSet before, TurnEffects effects)
{
    ReminderSet _reminders = effects.Tick is { } tick ? before.After(tick) : before;

    /// <summary>The grain's reminders, including this turn's changes.</summary>
    public ReminderSet Reminders => effects.DeleteState ? ReminderSet.Empty : _reminders;

    public void DeleteState() => effects.DeleteState = true;

    public void Send(string kind, string identity, string messageType, ByteString message)
    {
        if (GrainAddress.CheckKind(kind) is { } badKind) throw new ArgumentException(badKind, nameof(kind));
        CheckSize(Keyspace.RequestValidation.CheckKey(identity), nameof(identity));
        CheckSize(Keyspace.RequestValidation.CheckValue("message", message.Length), nameof(message));
        if (effects.Messages.Count >= ReplicatedGrain.MaxMessagesPerTurn)
            throw new InvalidOperationException($"a turn can send at most {ReplicatedGrain.MaxMessagesPerTurn} messages");
        effects.Messages.Add(new OutgoingMessage
        {
            Partition = grain.Scope.PartitionOf(identity),
            Kind = kind,
            Identity = identity,
            MessageType = messageType,
            Message = message,
            TraceParent = GrainTracing.Sent,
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
        dueMs = Math.Max(dueMs, Math.Max(Milliseconds(grain.Now), effects.Tick?.DueMs ?? 0) + 1);
        Change(new ReminderChange
        {
            Name = name,
            DueMs = dueMs,
            MessageType = type,
            Message = bytes,
            Schedule = schedule,
            TraceParent = GrainTracing.Sent
        });
    }

    void Change(ReminderChange change)
    {
        effects.Reminders.Add(change);
        _reminders = _reminders.With(change);
    }

    static ulong Milliseconds(DateTimeOffset time) => (ulong)Math.Max(0, time.ToUnixTimeMilliseconds());

    static void CheckSize(Failure? failure, string argument)
    {
        if (failure is not null) throw new ArgumentException(failure.Message, argument);
    }
}
