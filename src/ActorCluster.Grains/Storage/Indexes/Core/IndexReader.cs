using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>A grain in an index.</summary>
/// <param name="Position">The encoded value followed by the identity. Positions compare by byte, also across partitions.</param>
/// <param name="Identity">The grain's identity.</param>
readonly record struct IndexEntry(byte[] Position, string Identity);

/// <summary>Reads one index of a partition at one point in time.</summary>
/// <param name="rows">The partition's rows.</param>
/// <param name="range">The hashes of the grains to return. It hides the grains that a split has moved away.</param>
/// <param name="index">The id of the index.</param>
/// <param name="computed">The values of all grains in the range that have no entry in these rows.</param>
sealed class IndexReader(IRowReader rows, HashRange range, ulong index, IReadOnlyList<GrainIndexValue> computed)
{
    /// <summary>Returns the entries from one position up to, but not including, another.</summary>
    public IEnumerable<IndexEntry> Read(byte[] from, byte[] to, bool backwards = false)
    {
        if (BytesOrder.Compare(from, to) >= 0) yield break;
        var order = Comparer<IndexEntry>.Create((a, b) => (backwards ? -1 : 1) * BytesOrder.Compare(a.Position, b.Position));
        var others = new Queue<IndexEntry>(computed
            .Select(grain => new IndexEntry(IndexRows.EntryKey(index, grain.Value.Span, grain.Identity)[IndexRows.PrefixBytes..], grain.Identity))
            .Where(entry => BytesOrder.Compare(entry.Position, from) >= 0 && BytesOrder.Compare(entry.Position, to) < 0)
            .Order(order));
        foreach (var entry in rows.Read(IndexRows.EntryKey(index, from), IndexRows.EntryKey(index, to), backwards).Select(IndexRows.EntryOf))
        {
            while (others.TryPeek(out var other) && order.Compare(other, entry) < 0) yield return others.Dequeue();
            if (range.Contains(entry.Identity)) yield return entry;
        }

        foreach (var other in others) yield return other;
    }
}
