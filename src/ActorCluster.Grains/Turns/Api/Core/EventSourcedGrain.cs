using ActorCluster.Grains.Collections;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>An event in a grain's history.</summary>
/// <param name="Position">The position of the event among all events of the grain, starting at 1.</param>
/// <param name="At">The time at which the event's turn began, by the leader's clock.</param>
/// <param name="Event">The event.</param>
public sealed record PastEvent(ulong Position, DateTimeOffset At, IMessage Event);

/// <summary>
/// A replicated grain whose state is derived from its events. Handlers raise events, and nothing else changes the state. A turn's events are
/// committed atomically with its reply.
/// </summary>
/// <typeparam name="TState">The type of the state, which is a protobuf message.</typeparam>
/// <example>
/// <code>
/// public sealed class AccountGrain : EventSourcedGrain&lt;Account&gt;
/// {
///     public AccountGrain()
///     {
///         Apply&lt;Deposited&gt;((account, deposited) => account.Cents += deposited.Cents);
///         On&lt;Deposit&gt;(deposit =>
///         {
///             Raise(new Deposited { Cents = deposit.Cents });
///             return new Balance { Cents = State.Cents };
///         });
///     }
/// }
/// </code>
/// </example>
public abstract class EventSourcedGrain<TState> : ReplicatedGrain<TState> where TState : class, IMessage<TState>, new()
{
    /// <summary>The number of events that stay in the state when older ones are archived.</summary>
    const int RecentEvents = 100;

    /// <summary>The size of the events that stay in the state when older ones are archived. Twice this size triggers archiving.</summary>
    const int RecentBytes = 64 * 1024;

    /// <summary>The size at which a turn stops archiving. A long history from an earlier release moves over several turns.</summary>
    const int ArchivedBytesPerTurn = 256 * 1024;

    /// <summary>The approximate size of an archived event in the log, excluding the event.</summary>
    const int OverheadBytes = 64;

    readonly Dictionary<string, (MessageParser Parser, Action<TState, IMessage> Fold)> _events = new(StringComparer.Ordinal);
    Known? _known;

    /// <summary>
    /// Gets the number of most recent events that can always be read. <see cref="int.MaxValue"/> keeps all events. Older events move from the state
    /// to a durable collection. A kind with a placement has no collections, so up to twice this number plus 64 events must fit its state.
    /// </summary>
    protected virtual int HistorySize => 100;

    /// <summary>
    /// Gets the most recent events, oldest first, including those that the current turn has raised. Older events are read when they are used, so use
    /// the list only within the turn.
    /// </summary>
    protected IReadOnlyList<PastEvent> History
    {
        get
        {
            var copy = (Copy)CurrentState;
            var snapshot = copy.From.Log.Position + (ulong)copy.Archived;
            var events = copy.From.Log.Events.Concat(copy.Raised).Skip(copy.Archived);
            PastEvent[] recent = [.. events.Select((e, i) => Parse(snapshot + 1 + (ulong)i, e))];
            return snapshot > 0 && CanReadCollections ? new EventArchive(this).With(snapshot, recent, Parse) : recent;
        }
    }

    /// <summary>
    /// Registers the function that applies an event type to the state. The function must be deterministic, at any time and on any node, because
    /// events are replayed after a restart.
    /// </summary>
    protected void Apply<TEvent>(Action<TState, TEvent> fold) where TEvent : class, IMessage<TEvent>, new()
    {
        var descriptor = new TEvent().Descriptor;
        if (!_events.TryAdd(descriptor.FullName, (descriptor.Parser, (state, e) => fold(state, (TEvent)e))))
            throw new InvalidOperationException($"{GetType().Name} calls Apply for {descriptor.FullName} twice");
    }

    /// <summary>Raises an event. It is applied to the state immediately, and both are committed with the turn.</summary>
    /// <exception cref="ArgumentException">The grain has not registered this event type.</exception>
    protected void Raise(IMessage @event)
    {
        var type = @event.Descriptor.FullName;
        if (!_events.ContainsKey(type))
            throw new ArgumentException(
                $"{GetType().Name} has not registered the event {type}; call Apply for it in the constructor",
                nameof(@event));
        var copy = (Copy)CurrentState;
        var raised = new RaisedEvent
        {
            Type = type,
            Event = ProtobufRoundTrip.Write(@event),
            AtMs = (ulong)Math.Max(0, Now.ToUnixTimeMilliseconds()),
        };
        Fold(copy.State, raised);
        copy.Raised.Add(raised);
        copy.Bytes += raised.CalculateSize();
        if (CanChangeCollections) Archive(copy);
    }

    private protected override TState StateOf(object copy) => ((Copy)copy).State;

    internal override object ReadState(ByteString bytes)
    {
        var known = Know(bytes);
        return new Copy(known, known.State.Clone());
    }

    internal override object Rebase(object copy, ByteString bytes) => new Copy(Know(bytes), StateOf(copy));

    internal override ByteString WriteState(object state)
    {
        var copy = (Copy)state;
        var folded = copy.From.State;
        if (copy.Raised.Count > 0)
        {
            folded = folded.Clone();
            foreach (var raised in copy.Raised) Fold(folded, raised);
        }

        if (!folded.Equals(copy.State))
            throw new InvalidOperationException(
                $"{Kind}/{Identity} changed its state without an event, or has an Apply function that is not deterministic");
        if (copy.Raised.Count == 0) return copy.From.Bytes;

        var log = new EventLog(copy.From.Log);
        log.Events.Add(copy.Raised);
        if (copy.Archived > 0) TakeSnapshot(log, copy.Archived);
        if (IsDueForSnapshot(log.Events.Count, HistorySize)) TakeSnapshot(log, log.Events.Count - HistorySize);
        var bytes = log.ToByteString();
        _known = new Known(bytes, log, folded);
        return bytes;
    }

    internal override object ShowState(ByteString bytes) => Know(bytes).State.Clone();

    internal override ByteString StoreState(object state) => new EventLog { State = ProtobufRoundTrip.Write((TState)state) }.ToByteString();

    /// <summary>The value becomes a snapshot after the last event, so that no position is used twice.</summary>
    internal override ByteString ReplaceState(object state, ByteString replaced)
    {
        try
        {
            var log = EventLog.Parser.ParseFrom(replaced);
            return new EventLog { State = ProtobufRoundTrip.Write((TState)state), Position = log.Position + (ulong)log.Events.Count }.ToByteString();
        }
        catch (InvalidProtocolBufferException)
        {
            return StoreState(state);
        }
    }

    /// <summary>Events are appended to the stored bytes, except when a snapshot is taken.</summary>
    internal override bool Appends => true;

    static bool IsDueForSnapshot(int events, int kept) => events > (2L * kept) + 64;

    /// <summary>Moves the oldest events to the archive if the state holds too many. The turn then folds them into the snapshot.</summary>
    void Archive(Copy copy)
    {
        var (stored, kept) = (copy.From.Log.Events, Math.Min(HistorySize, RecentEvents));
        var count = stored.Count + copy.Raised.Count;
        if (!IsDueForSnapshot(count - copy.Archived, kept) && copy.Bytes <= 2 * RecentBytes) return;
        var (archive, last) = (new EventArchive(this), copy.From.Log.Position + (ulong)count);
        var expired = last - Math.Min(last, (ulong)HistorySize);
        while ((count - copy.Archived > kept || copy.Bytes > RecentBytes) && copy.Archived < count && copy.ArchivedBytes < ArchivedBytesPerTurn)
        {
            var oldest = copy.Archived < stored.Count ? stored[copy.Archived] : copy.Raised[copy.Archived - stored.Count];
            var (position, bytes) = (copy.From.Log.Position + (ulong)copy.Archived + 1, oldest.CalculateSize());
            archive.Add(position, oldest, expired);
            if (position > expired) copy.ArchivedBytes += OverheadBytes + bytes;
            copy.Archived++;
            copy.Bytes -= bytes;
        }
    }

    /// <summary>Folds the oldest events into the snapshot and removes them from the log.</summary>
    void TakeSnapshot(EventLog log, int old)
    {
        var state = ReadSnapshot(log);
        for (var i = 0; i < old; i++) Fold(state, log.Events[i]);
        RaisedEvent[] kept = [.. log.Events.Skip(old)];
        log.State = ProtobufRoundTrip.Write(state);
        log.Position += (ulong)old;
        log.Events.Clear();
        log.Events.Add(kept);
    }

    Known Know(ByteString bytes)
    {
        if (_known is { } known && ReferenceEquals(known.Bytes, bytes)) return known;
        EventLog log;
        TState state;
        try
        {
            log = EventLog.Parser.ParseFrom(bytes);
            state = ReadSnapshot(log);
            foreach (var e in log.Events) Fold(state, e);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"the stored state is not a valid event log of {new TState().Descriptor.FullName}", e);
        }

        return _known = new Known(bytes, log, state);
    }

    static TState ReadSnapshot(EventLog log)
    {
        var state = new TState();
        state.MergeFrom(log.State);
        return state;
    }

    void Fold(TState state, RaisedEvent e) => Find(e).Fold(state, Read(e));

    PastEvent Parse(ulong position, RaisedEvent e) => new(position, DateTimeOffset.FromUnixTimeMilliseconds((long)e.AtMs), Read(e));

    IMessage Read(RaisedEvent e) => Find(e).Parser.ParseFrom(e.Event);

    (MessageParser Parser, Action<TState, IMessage> Fold) Find(RaisedEvent e) =>
        _events.TryGetValue(e.Type, out var found) ? found : throw new InvalidDataException(
            $"{GetType().Name} has not registered the stored event {e.Type}",
            new NotDeployedException($"This version does not know the event {e.Type}."));

    /// <summary>The parsed form of the stored bytes. Turns share it, so it is never changed.</summary>
    sealed record Known(ByteString Bytes, EventLog Log, TState State);

    /// <summary>A turn's working copy.</summary>
    sealed record Copy(Known From, TState State)
    {
        public List<RaisedEvent> Raised { get; } = [];

        /// <summary>Gets or sets how many of the stored and raised events the turn has archived.</summary>
        public int Archived { get; set; }

        public int ArchivedBytes { get; set; }

        /// <summary>Gets or sets the approximate size of the events that are not archived.</summary>
        public long Bytes { get; set; } = From.Bytes.Length - From.Log.State.Length;
    }
}
