using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>A change to a key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">The kind of change.</param>
/// <param name="Value">The new value, or empty if the key was removed.</param>
/// <param name="Version">The version of the entry that made the change.</param>
/// <param name="ContentType">The content type of the value.</param>
/// <param name="Position">The position among all changes of the partition, which is the same on every replica.</param>
readonly record struct KeyChange(string Key, KvChange.Types.Kind Kind, ByteString Value, ulong Version, string ContentType, ulong Position);

/// <summary>
/// The most recent changes to a partition's keys, in order, bounded by count and size. The history is not replicated: each replica has what it
/// applied since it started or restored a snapshot. A position encodes a log index and an offset within the entry, so a watch that switches replicas
/// sees no gaps or duplicates.
/// </summary>
/// <param name="maxChanges">The maximum number of changes.</param>
/// <param name="maxBytes">The maximum size of keys and values. The latest change is retained regardless of its size.</param>
sealed class KeyHistory(int maxChanges, long maxBytes)
{
    /// <summary>The number of position bits for the offset within an entry. An entry has fewer than 2^PlaceBits changes.</summary>
    const int PlaceBits = 12;

    /// <summary>The approximate size of a change, excluding its key and value.</summary>
    const int OverheadBytes = 64;

    KeyChange[] _ring = new KeyChange[16];
    int _first;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Gets the position up to which changes may be missing.</summary>
    public ulong Begin { get; private set; } = PositionOf(0);

    /// <summary>Gets the position up to which all changes have been recorded.</summary>
    public ulong End { get; private set; } = PositionOf(0);

    /// <summary>Returns the position after all changes of an entry.</summary>
    public static ulong PositionOf(ulong index) => ((index + 1) << PlaceBits) - 1;

    /// <summary>Adds a change of the entry that is being applied.</summary>
    public void Add(string key, KvChange.Types.Kind kind, ByteString value, ulong version, string contentType)
    {
        if (Count == _ring.Length) Grow();
        var change = new KeyChange(key, kind, value, version, contentType, ++End);
        _ring[Slot(Count++)] = change;
        Bytes += Cost(change);
        while (Count > 1 && (Count > maxChanges || Bytes > maxBytes)) Forget();
    }

    /// <summary>Advances the end past an applied entry.</summary>
    public void Reach(ulong index) => End = PositionOf(index);

    /// <summary>Clears the history and restarts it after an entry.</summary>
    public void Restart(ulong index)
    {
        Array.Clear(_ring);
        (_first, Count, Bytes) = (0, 0, 0);
        Begin = End = PositionOf(index);
    }

    /// <summary>Reads the changes in a key range after a position, which must not be before <see cref="Begin"/>.</summary>
    /// <returns>The position after which the next read continues.</returns>
    public ulong Read(ulong after, KeyRange range, int limit, long maxReadBytes, ICollection<KeyChange> found)
    {
        var bytes = 0L;
        for (var i = FirstAfter(after); i < Count; i++)
        {
            ref readonly var change = ref _ring[Slot(i)];
            if (!range.Contains(change.Key)) continue;
            found.Add(change);
            bytes += Cost(change);
            if (found.Count >= limit || bytes >= maxReadBytes) return change.Position;
        }

        return Math.Max(after, End);
    }

    int FirstAfter(ulong position)
    {
        int low = 0, high = Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_ring[Slot(middle)].Position <= position) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    void Forget()
    {
        ref var oldest = ref _ring[_first];
        Begin = oldest.Position;
        Bytes -= Cost(oldest);
        oldest = default;
        _first = Slot(1);
        Count--;
    }

    void Grow()
    {
        var larger = new KeyChange[_ring.Length * 2];
        for (var i = 0; i < Count; i++) larger[i] = _ring[Slot(i)];
        (_ring, _first) = (larger, 0);
    }

    /// <summary>The ring's length is a power of two.</summary>
    int Slot(int at) => (_first + at) & (_ring.Length - 1);

    static long Cost(in KeyChange change) => OverheadBytes + (2L * change.Key.Length) + change.Value.Length;
}
