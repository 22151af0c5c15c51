using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>Restores a partition's grains, their collections and their pending messages from a snapshot into rows.</summary>
/// <param name="rows">The destination of the rows.</param>
/// <param name="complete">Receives the row store when it is complete.</param>
sealed class GrainRestore(IRowLoad rows, Action<IRowStore> complete) : IPartRestore
{
    /// <summary>The next sequence of each open channel, by receiving partition.</summary>
    readonly Dictionary<uint, ulong> _next = [];
    readonly IndexSnapshots _indexes = new(rows);

    DeadLetterTotals _letters = new();
    string _lastLetter = "";
    uint _channel;
    string _lastGrain = "";
    byte[] _lastRow = [];
    (uint Channel, uint Partition, ulong Sequence) _lastMessage;

    public IRowLoad Rows => rows;

    public void Add(ByteString chunk)
    {
        GrainStates states;
        try
        {
            states = GrainStates.Parser.ParseFrom(chunk);
            foreach (var grain in states.Collections) CollectionChunks.Check(grain);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("partition snapshot: a chunk of part 'grains' is not a GrainStates", e);
        }

        foreach (var locked in states.Locks) rows.Add(GrainLocks.RowOf(locked), locked.ToByteString());
        if (states.Locks.Count > 0) return;
        foreach (var state in states.Grains) Add(state);
        _indexes.Add(states);
        foreach (var grain in states.Collections) Add(grain);
        if (states.EffectsHeld) rows.Add(GrainRows.Held, ByteString.Empty);
        if (states.TopicsExpire) rows.Add(TopicExpiryMark.Key, ByteString.Empty);
        if (states.Fences is { } fences) rows.Add(SurvivorFenceRow.Key, fences.ToByteString());
        if (states.KeptVersions.Count > 0) rows.Add(KeptVersions.Key, chunk);
        foreach (var row in ErasureLog.RowsOf(states).Concat(states.ErasureTimes.Select(ErasureTimes.RowOf))) rows.Add(row.Key, row.Value);
        if (states.LastDeadLetter > 0) _letters.LastNumber = states.LastDeadLetter;
        else if (states.DeadLetters.Count > 0) throw Bad("a chunk of dead letters lacks the number of the last one");
        else if (states.Channel != _channel)
        {
            if (_channel > 0) throw Bad($"conflicting outbox channel numbers {_channel} and {states.Channel}");
            _channel = states.Channel;
            rows.Add(GrainRows.Channel, GrainRows.ValueOf(_channel));
        }

        foreach (var channel in states.Channels) Add(channel);
        foreach (var letter in states.DeadLetters) Add(letter);
    }

    public void Complete()
    {
        if (_letters.LastNumber > 0) rows.Add(GrainRows.DeadLetterTotals, _letters.ToByteString());
        complete(rows.Complete());
    }

    void Add(DeadLetter letter)
    {
        var (id, value) = (DeadLetterQueue.IdOf(letter), DeadLetterQueue.ValueOf(letter));
        if (string.CompareOrdinal(id.ToString(), _lastLetter) <= 0 || id.Number > _letters.LastNumber) throw Bad($"dead letter {id} is out of order");
        _lastLetter = id.ToString();
        _letters = DeadLetterQueue.With(_letters, value);
        rows.Add(GrainRows.Of(id), value);
    }

    void Add(GrainState state)
    {
        var key = GrainStatePart.KeyOf(state.Kind, state.Identity);
        if (string.CompareOrdinal(key, _lastGrain) <= 0) throw Bad($"grain {key} comes after {_lastGrain}");
        _lastGrain = key;
        var grain = new StoredGrain(state.State, Epoch.From(state.Epoch), state.Version)
        {
            IndexValues = state.IndexValues,
            IdleSinceMs = state.IdleSinceMs,
            Changes = RecentChanges.Of(state.Changes),
            StateVersion = state.StateVersion,
            Reminders = ReminderSet.Of(state.Reminders),
        };
        rows.Add(GrainRows.Of(key), GrainRows.ValueOf(grain));
        foreach (var reminder in grain.Reminders.All) rows.Add(DueReminders.RowOf(key, reminder), ByteString.Empty);
    }

    void Add(GrainCollectionRows grain)
    {
        var prefix = CollectionKeys.PrefixOf(GrainStatePart.KeyOf(grain.Kind, grain.Identity));
        foreach (var row in grain.Rows)
        {
            var key = CollectionKeys.Stored(prefix, row.Key);
            if (BytesOrder.Compare(key, _lastRow) <= 0) throw Bad($"a row of the collections of {grain.Kind}/{grain.Identity} is out of order");
            rows.Add(_lastRow = key, row.Value);
        }
    }

    void Add(ChannelState channel)
    {
        var isOpen = channel.NextSequence > 0;
        if (isOpen && _next.TryAdd(channel.Partition, channel.NextSequence))
            rows.Add(GrainRows.ChannelTo(channel.Partition), GrainRows.ValueOf(channel.NextSequence));
        if (isOpen && _next[channel.Partition] != channel.NextSequence)
            throw Bad($"the channel to partition {channel.Partition} has two different next sequence numbers");
        foreach (var pending in channel.Pending)
        {
            var place = (pending.Channel, channel.Partition, pending.Sequence);
            var isInPlace = isOpen
                ? pending.Sequence > 0 && pending.Sequence < channel.NextSequence && pending.LowestPending == 0
                : pending.Sequence >= pending.LowestPending && pending.LowestPending > 0;
            if (!isInPlace || pending.Message?.Partition != channel.Partition || place.CompareTo(_lastMessage) <= 0)
                throw Bad($"sequence {pending.Sequence} of the channel to partition {channel.Partition} is out of order or out of range");
            _lastMessage = place;
            rows.Add(GrainRows.Of(pending.Channel, channel.Partition, pending.Sequence), pending.ToByteString());
        }
    }

    static InvalidDataException Bad(string message) => new($"partition snapshot: {message}");
}
