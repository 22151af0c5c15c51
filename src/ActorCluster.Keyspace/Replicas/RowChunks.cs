using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Storage;

/// <summary>Converts rows to the chunks in which snapshots are sent between nodes.</summary>
static class RowChunks
{
    const int ChunkBytes = 256 * 1024;

    public static IEnumerable<PartitionSnapshot> OfPart(IPartitionPart part, IRowView rows) =>
        part.Capture(rows).Select(state => new PartitionSnapshot { Parts = { new PartState { Part = part.Name, State = state } } });

    public static IEnumerable<PartitionSnapshot> OfKeys(IRowReader rows, HashRange range)
    {
        var chunk = new PartitionSnapshot();
        var bytes = 0;
        foreach (var (key, entry) in new KeyView(rows).Entries())
        {
            if (!range.Contains(key)) continue;
            chunk.Items.Add(PartitionSnapshots.ItemOf(key, entry));
            bytes += key.Length + entry.Value.Length;
            if (bytes < ChunkBytes) continue;
            yield return chunk;
            (chunk, bytes) = (new PartitionSnapshot(), 0);
        }

        if (chunk.Items.Count > 0) yield return chunk;
    }
}
