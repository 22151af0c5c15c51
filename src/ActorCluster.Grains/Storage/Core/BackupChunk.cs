using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using static ActorCluster.Grains.Storage.GrainStatePart;

namespace ActorCluster.Grains.Storage;

/// <summary>The contents of a chunk from a backup that belong to a hash range. They are validated before anything is written.</summary>
sealed class BackupChunk
{
    readonly List<(string Key, StoredGrain Grain, ByteString IndexValues)> _grains = [];
    readonly GrainCollectionRows[] _collections;
    readonly PendingMessage[] _messages;
    readonly DeadLetter[] _letters;
    readonly ulong _version;

    /// <exception cref="InvalidDataException">The chunk is malformed.</exception>
    public BackupChunk(GrainStates states, HashRange range, ulong version)
    {
        _version = version;
        foreach (var state in states.Grains.Where(state => range.Contains(state.Identity)))
        {
            var grain = new StoredGrain(state.State, Epoch.None, version)
            {
                StateVersion = state.StateVersion,
                Changes = states.KeepsChanges ? RecentChanges.Of(state.Changes) : default,
                Reminders = ReminderSet.Of(state.Reminders),
            };
            _grains.Add((KeyOf(state.Kind, state.Identity), grain, state.IndexValues));
        }

        var messages = states.Channels.SelectMany(channel => channel.Pending).ToArray();
        if (messages.Any(message => message.Sender is null || message.Message is null))
            throw new InvalidDataException("a pending message has no sender or no content");
        _messages = Array.FindAll(messages, message => range.Contains(message.Sender.Identity));
        _letters = [.. states.DeadLetters.Where(letter => range.Contains(DeadLetterQueue.IdOf(letter).Hash))];
        foreach (var owner in states.Collections) CollectionChunks.Check(owner);
        _collections = [.. states.Collections.Where(owner => range.Contains(owner.Identity))];
    }

    /// <summary>Writes the grains, their collections and their dead letters.</summary>
    /// <returns>The earliest due time of a new reminder.</returns>
    public ulong WriteGrains(GrainStore store)
    {
        foreach (var letter in _letters) store.Letters.Put(letter);
        var earliest = ulong.MaxValue;
        foreach (var (key, grain, indexValues) in _grains)
        {
            store.Locks.Remove(key);
            if (store.TryGet(key, out var before)) store.Collections.Delete(key);
            earliest = Math.Min(earliest, store.Set(key, before, grain, indexValues));
        }

        foreach (var owner in _collections)
        {
            var key = KeyOf(owner.Kind, owner.Identity);
            store.Collections.Import(key, owner.Rows);
            // The new version ends an activation that began before all rows had arrived.
            if (store.TryGet(key, out var grain)) store.Set(key, grain, grain with { Version = _version });
        }

        return earliest;
    }

    /// <summary>Adds the undelivered messages to an outbox, and returns them with their new sequence numbers.</summary>
    public PendingMessage[] WriteMessages(Outbox outbox, ulong versionFloor) =>
        Array.ConvertAll(_messages, message => outbox.Add(message.Sender, message.Message, versionFloor));
}
