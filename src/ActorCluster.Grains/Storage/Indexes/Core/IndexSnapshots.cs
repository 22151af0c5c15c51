using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Carries indexes through snapshots, splits and merges. The chunks hold the definitions, and each grain holds its values. An instance derives all
/// other rows while a snapshot is restored.
/// </summary>
/// <param name="rows">The destination of the rows.</param>
sealed class IndexSnapshots(IRowLoad rows)
{
    readonly List<StoredGrainIndex> _indexes = [];
    bool _hasGrains;

    /// <summary>Returns the chunks that precede the grains.</summary>
    public static IEnumerable<ByteString> Chunks(IRowReader rows) =>
        IndexRows.ReadIndexes(rows).Select(index => new GrainStates { Index = index }.ToByteString());

    /// <summary>Stores the indexes of a merged partition. If the two halves disagree about an index, its build or its drop starts again.</summary>
    /// <param name="halves">The indexes of both halves.</param>
    /// <param name="merged">The rows of the merged partition.</param>
    public static void Unite(IEnumerable<StoredGrainIndex> halves, IRowStore merged)
    {
        foreach (var same in halves.GroupBy(index => index.Definition.Id))
        {
            var phase = same.Any(index => index.Phase == GrainIndexPhase.Dropping) ? GrainIndexPhase.Dropping
                : same.Count(index => index.Phase == GrainIndexPhase.Ready) == 2 ? GrainIndexPhase.Ready
                : GrainIndexPhase.Building;
            var united = new StoredGrainIndex { Definition = same.First().Definition, Phase = phase };
            merged.Set(IndexRows.DefinitionKey(same.Key), united.ToByteString());
        }
    }

    /// <summary>Restores the index rows of a chunk.</summary>
    public void Add(GrainStates chunk)
    {
        if (chunk.Index is { } stored)
        {
            if (_hasGrains || stored.Definition is null || (_indexes is [.., var last] && stored.Definition.Id <= last.Definition.Id))
                throw new InvalidDataException("partition snapshot: an index of grains is out of order or lacks its definition");
            _indexes.Add(stored);
            rows.Add(IndexRows.DefinitionKey(stored.Definition.Id), stored.ToByteString());
        }

        _hasGrains |= chunk.Grains.Count > 0;
        foreach (var index in _indexes)
        {
            foreach (var grain in chunk.Grains.Where(grain => grain.Kind == index.Definition.Kind))
                if (IndexRows.RowOf(index, grain.Identity, IndexValueList.Find(grain.IndexValues, index.Definition.Id)) is { } row)
                    rows.Add(row.Key, row.Value);
        }
    }
}
