using System.Collections.Immutable;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Model;

/// <summary>
/// An immutable set of one grain's reminders, ordered by name. The replicated state and the grain's activation apply changes by the same rules.
/// </summary>
sealed class ReminderSet
{
    /// <summary>The approximate size of a reminder in bytes, excluding its strings and its message.</summary>
    const int OverheadBytes = 280;

    public static readonly ReminderSet Empty = new([], 0);

    /// <summary>The fields of a row, until the reminders are first used. The other fields of this class are valid only if this one is null.</summary>
    volatile ByteString? _encoded;

    ImmutableArray<ReminderState> _reminders;
    long _bytes;

    ReminderSet(ImmutableArray<ReminderState> reminders, long bytes) => (_reminders, _bytes) = (reminders, bytes);

    /// <summary>The estimated memory size of the reminders.</summary>
    public long Bytes => Decoded()._bytes;

    public int Count => All.Length;

    /// <summary>The reminders, ordered by name. The caller must not change them.</summary>
    public ImmutableArray<ReminderState> All => Decoded()._reminders;

    /// <summary>Creates a set from the result of <see cref="Encode"/>. Most turns change no reminder, so it decodes them only on demand.</summary>
    public static ReminderSet OfEncoded(ReadOnlyMemory<byte> fields) =>
        fields.IsEmpty ? Empty : new([], 0) { _encoded = UnsafeByteOperations.UnsafeWrap(fields) };

    /// <summary>Creates a set from the reminders in a snapshot.</summary>
    /// <exception cref="InvalidDataException">The reminders are not ordered by name.</exception>
    public static ReminderSet Of(IReadOnlyList<ReminderState> reminders)
    {
        for (var i = 1; i < reminders.Count; i++)
        {
            if (string.CompareOrdinal(reminders[i - 1].Name, reminders[i].Name) >= 0)
                throw new InvalidDataException($"partition snapshot: reminder '{reminders[i].Name}' comes after '{reminders[i - 1].Name}'");
        }

        return reminders.Count == 0 ? Empty : new([.. reminders], reminders.Sum(Cost));
    }

    /// <summary>Returns the reminders as fields of a <see cref="GrainState"/>.</summary>
    public ByteString Encode() => _encoded ?? (this == Empty ? ByteString.Empty : new GrainState { Reminders = { All } }.Serialize());

    public ReminderState? Find(string name) => IndexOf(name) is var at and >= 0 ? All[at] : null;

    /// <summary>Returns whether a tick is still pending, that is, it has not been settled, moved or canceled.</summary>
    public bool IsDue(ReminderTick tick) => Find(tick.Name) is { } reminder && reminder.DueMs == tick.DueMs;

    /// <summary>Returns the set after a turn. The turn's tick is settled first, and then its changes are applied in order.</summary>
    public ReminderSet After(TurnEffects effects)
    {
        if (effects.DeleteState) return Empty;
        var after = effects.Tick is { } tick ? After(tick) : this;
        foreach (var change in effects.Reminders) after = after.With(change);
        return after;
    }

    /// <summary>Returns the set after a due tick is settled. The reminder advances to its next tick, or is removed if it has none.</summary>
    public ReminderSet After(ReminderTick tick)
    {
        var at = IndexOf(tick.Name);
        if (at < 0) return this;
        if (All[at].Successor is { } successor) return With(successor);
        if (tick.NextDueMs == 0) return Without(at);
        var next = new ReminderState(All[at]) { DueMs = tick.NextDueMs, Attempts = null, FollowsInterrupted = false, FirstDueMs = 0 };
        return new(All.SetItem(at, next), Bytes);
    }

    /// <summary>Returns the set with the failed attempts of a tick that is due.</summary>
    public ReminderSet With(ReminderTick tick, DeliveryAttempts attempts)
    {
        var at = IndexOf(tick.Name);
        return new(All.SetItem(at, new ReminderState(All[at]) { Attempts = attempts }), Bytes);
    }

    /// <summary>Returns the set after one change.</summary>
    public ReminderSet With(ReminderChange change)
    {
        var at = IndexOf(change.Name);
        if (change.Cancel) return at < 0 ? this : Without(at);
        if (change.AfterTick && at >= 0)
            return Replace(at, new ReminderState(All[at]) { Successor = new ReminderChange(change) { AfterTick = false } });

        var reminder = new ReminderState
        {
            Name = change.Name,
            DueMs = change.DueMs,
            MessageType = change.MessageType,
            Message = change.Message,
            Schedule = change.Schedule,
            TraceParent = change.TraceParent,
            Serial = change.Serial,
            FollowsInterrupted = change.FollowsInterrupted,
        };
        if (at < 0) return new(All.Insert(~at, reminder), Bytes + Cost(reminder));
        if (change.ContinuesTick) Continue(All[at], reminder);
        return Replace(at, reminder);
    }

    /// <summary>Gives a reminder the ID of an interrupted tick, and what its retry must know. The time limit for failures begins again.</summary>
    static void Continue(ReminderState interrupted, ReminderState reminder)
    {
        reminder.FirstDueMs = interrupted.FirstDueMs > 0 ? interrupted.FirstDueMs : interrupted.DueMs;
        reminder.Serial = interrupted.Serial;
        if (interrupted.Attempts is { } tried)
            reminder.Attempts = new DeliveryAttempts { FailedRuns = tried.FailedRuns, LateCalls = tried.LateCalls, LastRunMs = tried.LastRunMs };
    }

    ReminderSet Replace(int at, ReminderState reminder) => new(All.SetItem(at, reminder), Bytes + Cost(reminder) - Cost(All[at]));

    /// <summary>Releases the row too, which can be far larger. Threads that decode it concurrently store equal results.</summary>
    ReminderSet Decoded()
    {
        if (_encoded is not { } encoded) return this;

        var decoded = Of(GrainState.Parser.ParseFrom(encoded.Span).Reminders);
        _reminders = decoded._reminders;
        _bytes = decoded._bytes;
        _encoded = null;
        return this;
    }

    ReminderSet Without(int at) => All.Length == 1 ? Empty : new(All.RemoveAt(at), Bytes - Cost(All[at]));

    static long Cost(ReminderState reminder) =>
        OverheadBytes + (2L * (reminder.Name.Length + reminder.TraceParent.Length)) + reminder.Message.Length
        + (reminder.Successor?.CalculateSize() ?? 0);

    int IndexOf(string name)
    {
        int low = 0, high = All.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var order = string.CompareOrdinal(All[middle].Name, name);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }

        return ~low;
    }
}
