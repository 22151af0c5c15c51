using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Indexes;

/// <summary>A bounded run of consecutive grains that the build or the drop of an index handles in one log entry.</summary>
/// <param name="Missing">Those of the grains that lack a value.</param>
/// <param name="Next">The identity at which the next step begins, or null if this is the last one.</param>
sealed record IndexStep(ComputeIndexValues Missing, string? Next)
{
    /// <summary>Takes the grains of the kind from an identity on.</summary>
    public static IndexStep OfGrains(IRowReader rows, HashRange range, GrainIndexDefinition index, string from) =>
        Take(IndexRows.ReadGrains(rows, index.Kind, from), range, index);

    /// <summary>Takes the pending grains from an identity on.</summary>
    public static IndexStep OfPending(IRowReader rows, HashRange range, GrainIndexDefinition index, string from) =>
        Take(Pending(rows, index, from), range, index);

    /// <summary>Returns the steps that cover every grain without a value, or null if that takes more than a query may spend.</summary>
    public static List<IndexStep>? ToComplete(IRowReader rows, HashRange range, StoredGrainIndex stored)
    {
        var (steps, index) = (new List<IndexStep>(), stored.Definition);
        for (var from = ""; from is not null; from = steps[^1].Next)
        {
            if (steps.Count == IndexLimits.StepsPerQuery) return null;
            var grains = Pending(rows, index, from);
            if (stored.Phase != GrainIndexPhase.Ready)
            {
                var unscanned = IndexRows.ReadGrains(rows, index.Kind, string.CompareOrdinal(from, stored.Cursor) > 0 ? from : stored.Cursor);
                grains = grains.TakeWhile(grain => string.CompareOrdinal(grain.Identity, stored.Cursor) < 0).Concat(unscanned);
            }

            steps.Add(Take(grains, range, index));
        }

        return steps;
    }

    static IEnumerable<(string Identity, StoredGrain Grain)> Pending(IRowReader rows, GrainIndexDefinition index, string from) =>
        IndexRows.ReadPending(rows, index.Id, from).Select(identity => (identity, IndexRows.ReadGrain(rows, index.Kind, identity)));

    static IndexStep Take(IEnumerable<(string Identity, StoredGrain Grain)> grains, HashRange range, GrainIndexDefinition index)
    {
        var (missing, count, bytes) = (new ComputeIndexValues { Kind = index.Kind, Id = index.Id }, 0, 0);
        foreach (var (identity, grain) in grains)
        {
            if (count++ == IndexLimits.GrainsPerStep || bytes >= IndexLimits.BytesPerStep) return new IndexStep(missing, identity);
            bytes += grain.State.Length;
            if (!range.Contains(identity) || !IndexValueList.Find(grain.IndexValues, index.Id).IsEmpty) continue;
            missing.Grains.Add(
                new UnindexedGrain { Identity = identity, Version = grain.Version, State = grain.State, StateVersion = grain.StateVersion });
        }

        return new IndexStep(missing, null);
    }
}
