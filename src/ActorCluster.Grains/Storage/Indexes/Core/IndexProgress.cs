using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>Measures the progress of an index. It counts on demand, because a split could not divide a stored count without a scan.</summary>
static class IndexProgress
{
    public static GrainIndexStatus Of(IRowReader rows, HashRange range, StoredGrainIndex index)
    {
        return new GrainIndexStatus
        {
            Definition = index.Definition,
            Phase = index.Phase,
            Scanned = index.Cursor.Length == 0 ? 0 : Grains("", index.Cursor),
            Remaining = index.Phase == GrainIndexPhase.Ready ? 0 : Grains(index.Cursor, null),
            Pending = index.Phase == GrainIndexPhase.Dropping ? 0 : (ulong)IndexRows.ReadPending(rows, index.Definition.Id).LongCount(range.Contains),
        };

        ulong Grains(string from, string? to) =>
            (ulong)IndexRows.ReadGrains(rows, index.Definition.Kind, from, to).LongCount(grain => range.Contains(grain.Identity));
    }
}
