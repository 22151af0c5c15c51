using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.DiskStore;

/// <summary>Immutable rows in layers: recent changes in memory, over the files of a database. A newer layer hides the rows below it.</summary>
/// <param name="InMemory">The changes, newest first.</param>
/// <param name="Files">The rows below them, or null if there are no files yet.</param>
sealed record RowLayers(IReadOnlyList<RowChanges> InMemory, DatabaseView? Files)
{
    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value)
    {
        foreach (var layer in InMemory)
        {
            if (layer.Written.TryGet(key, out value)) return true;
            if (layer.Removed.TryGet(key, out _)) return false;
        }

        value = Files?.Get(key);
        return value is not null;
    }

    /// <remarks>A read from the very beginning usually reads everything, so it must not evict the blocks of other reads from the cache.</remarks>
    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards) => Read(0, from, to, backwards, fillsCache: from.Length > 0);

    /// <summary>Reads a range without adding its blocks to the cache.</summary>
    public IEnumerable<Row> ReadUncached(byte[] from, byte[]? to) => Read(0, from, to, backwards: false, fillsCache: false);

    /// <summary>Writes the changes in memory to a database that has the rows below them.</summary>
    public void WriteTo(Database database)
    {
        for (var i = InMemory.Count - 1; i >= 0; i--) database.Write(InMemory[i].Entries()); // the oldest first
    }

    IEnumerable<Row> Read(int layer, byte[] from, byte[]? to, bool backwards, bool fillsCache)
    {
        if (layer == InMemory.Count) return Files?.Read(from, to, backwards, fillsCache) ?? [];
        return Files is null && layer == InMemory.Count - 1
            ? InMemory[layer].ReadWritten(from, to, backwards)
            : InMemory[layer].Read(from, to, backwards, (first, end) => Read(layer + 1, first, end, backwards, fillsCache));
    }
}
