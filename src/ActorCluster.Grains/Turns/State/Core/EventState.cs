using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grains.Turns;

/// <summary>The state of one event-sourced grain, which is stored as a snapshot followed by the recent events.</summary>
sealed class EventState<TState>(EventSourcedGrain<TState> grain) : StateModel
    where TState : class, IMessage<TState>, new()
{
    readonly Dictionary<string, (MessageParser Parser, Action<TState, IMessage> Fold)> _events = new(StringComparer.Ordinal);

    /// <summary>Gets or sets the log that was last read or written.</summary>
    public ParsedLog? Latest { get; set; }

    public override Type ValueType => typeof(TState);

    public override bool IsEventSourced => true;

    public bool TryRegister(MessageDescriptor type, Action<TState, IMessage> fold) => _events.TryAdd(type.FullName, (type.Parser, fold));

    public bool IsRegistered(string type) => _events.ContainsKey(type);

    public override WorkingCopy Read(ByteString bytes)
    {
        var parsed = Parse(bytes);
        return new EventCopy<TState>(grain, this, parsed, parsed.State.Clone());
    }

    /// <summary>The value becomes a snapshot after the last event, so that no position is used twice.</summary>
    public override ByteString Store(object value, ByteString? replaced = null) =>
        new EventLog { State = ProtobufRoundTrip.Write((TState)value), Position = LastPositionOf(replaced ?? ByteString.Empty) }.ToByteString();

    /// <summary>The converted state becomes a snapshot after the last event. The events stay in the history, and are not applied again.</summary>
    public override ByteString Migrate(ByteString bytes, Func<ByteString, ByteString> convert)
    {
        var (_, log, state) = Parse(bytes);
        var before = state.ToByteString();
        var after = convert(before);
        if (after.Equals(before)) return bytes;
        return new EventLog { State = after, Position = LastPositionOf(bytes), Folded = { log.Folded, log.Events } }.ToByteString();
    }

    public ParsedLog Parse(ByteString bytes)
    {
        if (Latest is { } known && ReferenceEquals(known.Bytes, bytes)) return known;
        try
        {
            var log = EventLog.Parser.ParseFrom(bytes);
            return Latest = new ParsedLog(bytes, log, Replay(log.State, log.Events));
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"the stored state is not a valid event log of {new TState().Descriptor.FullName}", e);
        }
    }

    /// <summary>Returns a log without its oldest events, which are folded into the snapshot.</summary>
    public EventLog Without(EventLog log, int oldest)
    {
        var unfolded = Math.Max(0, oldest - log.Folded.Count);
        return new EventLog
        {
            State = ProtobufRoundTrip.Write(Replay(log.State, log.Events.Take(unfolded))),
            Position = log.Position + (ulong)unfolded,
            Folded = { log.Folded.Skip(oldest) },
            Events = { log.Events.Skip(unfolded) },
        };
    }

    public void Fold(TState state, RaisedEvent e) => Find(e).Fold(state, Find(e).Parser.ParseFrom(e.Event));

    public PastEvent Describe(ulong position, RaisedEvent e) =>
        new(position, DateTimeOffset.FromUnixTimeMilliseconds((long)e.AtMs), Find(e).Parser.ParseFrom(e.Event));

    TState Replay(ByteString snapshot, IEnumerable<RaisedEvent> events)
    {
        var state = new TState();
        state.MergeFrom(snapshot);
        foreach (var e in events) Fold(state, e);
        return state;
    }

    (MessageParser Parser, Action<TState, IMessage> Fold) Find(RaisedEvent e) => _events.TryGetValue(e.Type, out var found)
        ? found
        : throw new InvalidDataException(
            $"{grain.GetType().Name} has not registered the stored event {e.Type}",
            new NotDeployedException($"This version does not know the event {e.Type}."));

    static ulong LastPositionOf(ByteString bytes)
    {
        try
        {
            var log = EventLog.Parser.ParseFrom(bytes);
            return log.Position + (ulong)log.Events.Count;
        }
        catch (InvalidProtocolBufferException)
        {
            return 0;
        }
    }

    /// <summary>The parsed form of the stored bytes. Turns share it, so it is never changed.</summary>
    public sealed record ParsedLog(ByteString Bytes, EventLog Log, TState State);
}
