using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>
/// Remembers how far the events of each key were removed from a shard, so that the reader of a quiet key can resume. Keys share a fixed number of
/// rows, so it may report a loss that concerns another key, but it never hides one.
/// </summary>
sealed class TrimmedKeys(TopicShardGrain shard)
{
    const uint Rows = 65_536;

    readonly DurableDictionary<uint, ulong> _positions = new(shard, "trimmed-keys");

    TopicShardState State => shard.Data;

    ulong UntrackedPosition => State.TrackedPosition == State.TrimmedPosition ? State.UntrackedPosition : State.TrimmedPosition;

    /// <summary>Returns a position after which no event of a key has been removed.</summary>
    public ulong LastOf(string key) => Math.Max(UntrackedPosition, _positions.TryGetValue(RowOf(key), out var position) ? position : 0);

    /// <summary>Records an event before the shard's trimmed position moves to it.</summary>
    public void Add(TopicEvent removed)
    {
        // A full partition rejects a turn that adds a row, so nothing could be trimmed. An event that is not recorded counts for every key.
        if (shard.Nodes.IsMemoryShort || shard.IsFull) return;
        State.UntrackedPosition = UntrackedPosition;
        State.TrackedPosition = _positions[RowOf(removed.Key)] = removed.Position;
    }

    /// <summary>The keys of a shard have similar hashes, so they are hashed differently here.</summary>
    static uint RowOf(string key) => (uint)(StableHash.Finish(StableHash.Of(key)) % Rows);
}
