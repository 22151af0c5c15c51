using ActorCluster.Grains;
using ActorCluster.Grains.Features.Indexes;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;

namespace ActorCluster.Simulation.Indexes;

/// <summary>
/// Checks that indexes agree with the stored states, from which it computes every value again: for each committed turn, and for all rows of all
/// replicas at the end of a run.
/// </summary>
sealed class IndexOracle(Grains.Deployments versions, Coverage coverage)
{
    readonly List<GrainCommand> _turns = [];

    /// <summary>Notes a turn of the entry that is being applied.</summary>
    public void Committed(GrainCommand turn) => _turns.Add(turn);

    /// <summary>Checks the grains that an entry has written, before a later turn can hide a wrong value.</summary>
    public void Applied(PartitionStateMachine state)
    {
        var part = state.Part<GrainStatePart>();
        foreach (var (turn, index) in _turns.Join(part.Indexes.All, turn => turn.Kind, index => index.Definition.Kind, ValueTuple.Create))
        {
            if (part.Find(turn.Kind, turn.Identity) is not { Version: > 0 } grain) continue;
            var value = IndexValueList.Find(grain.IndexValues, index.Definition.Id);
            coverage.Count(value.IsEmpty ? "turn without an index value" : "turn with an index value");
            if (!value.IsEmpty && !ValuesOf(versions.All, index.Definition, grain).Contains(ByteString.CopyFrom(value)))
                throw Stale(index.Definition, turn.Identity, "has a value that its state does not give");
        }

        _turns.Clear();
    }

    /// <summary>Describes the index work that a replica has left, or returns null. A grain that no node can index may stay pending.</summary>
    public string? WorkLeftIn(PartitionStateMachine state)
    {
        var part = state.Part<GrainStatePart>();
        var declared = versions.Current.SelectMany(kinds => kinds.Names.Select(kind => new IndexDeclarations([], kind, kinds.IndexesOf(kind))));
        if (new IndexCatalog([.. declared], isComplete: true).ChangesFor([.. part.Indexes.All]).FirstOrDefault() is { } change)
            return $"an index of kind '{change.Kind}' has not been {(change.Drop ? "dropped" : "defined")}";
        using var rows = part.CaptureRows();
        foreach (var stored in part.Indexes.All.Where(stored => versions.Current.Any(kinds => kinds.Contains(stored.Definition.Kind))))
        {
            var index = stored.Definition;
            if (stored.Phase != GrainIndexPhase.Ready) return $"{IndexService.NameOf(index)} is in phase {stored.Phase}";
            foreach (var identity in IndexRows.ReadPending(rows, index.Id).Where(state.Place.Range.Contains))
                if (ValuesOf(versions.Current, index, part.Find(index.Kind, identity)).All(value => !value.IsEmpty))
                    return $"{IndexService.NameOf(index)} lacks grain '{identity}'";
        }

        return null;
    }

    /// <summary>Checks that a replica has one row for each grain in each ready index, and no other index rows.</summary>
    public void Check(PartitionStateMachine state)
    {
        using var rows = state.Part<GrainStatePart>().CaptureRows();
        StoredGrainIndex[] indexes = [.. IndexRows.ReadIndexes(rows)];
        var known = indexes.Sum(index => Check(rows, state.Place.Range, index));
        if (rows.Read(IndexRows.AllDerived.From, IndexRows.AllDerived.To).Count() != known)
            throw new OracleViolationException($"partition {state.Partition} has rows of an index that it has dropped");
    }

    /// <returns>The number of the index's rows.</returns>
    int Check(IRowReader rows, HashRange range, StoredGrainIndex stored)
    {
        var index = stored.Definition;
        var entries = new IndexReader(rows, HashRange.All, index.Id, []).Read([], [byte.MaxValue]).ToList();
        var listed = entries.Select(entry => entry.Identity).Concat(IndexRows.ReadPending(rows, index.Id)).ToList();
        if (stored.Phase != GrainIndexPhase.Ready || !versions.Current.Any(kinds => kinds.Declares(index.Kind, index.Id))) return listed.Count;

        var grains = IndexRows.ReadGrains(rows, index.Kind, "").ToDictionary(StringComparer.Ordinal);
        if (grains.Keys.Except(listed).FirstOrDefault() is { } missing) throw Stale(index, missing, "is missing");
        if (listed.Except(grains.Keys).FirstOrDefault() is { } deleted) throw Stale(index, deleted, "is listed although it does not exist");
        if (listed.CountBy(identity => identity).FirstOrDefault(count => count.Value > 1).Key is { } duplicate)
            throw Stale(index, duplicate, "is listed twice");
        foreach (var (position, identity) in entries.Where(entry => range.Contains(entry.Identity)))
        {
            coverage.Count("index entry checked");
            if (!ValuesOf(versions.Current, index, grains[identity]).Any(value => !value.IsEmpty && position.AsSpan().StartsWith(value.Span)))
                throw Stale(index, identity, "has a value that its state does not give; if the property's code has changed, raise its Revision");
        }

        return listed.Count;
    }

    /// <summary>Returns the value that each version with the index computes. It is empty if that version cannot index the grain.</summary>
    static IEnumerable<ByteString> ValuesOf(IEnumerable<GrainKinds> deployed, GrainIndexDefinition index, StoredGrain grain)
    {
        var request = new ComputeIndexValues { Kind = index.Kind, Id = index.Id };
        request.Grains.Add(new UnindexedGrain { State = grain.State, StateVersion = grain.StateVersion });
        return deployed.Where(kinds => kinds.Declares(index.Kind, index.Id)).Select(kinds => kinds.Compute(request).Values[0].Value);
    }

    static OracleViolationException Stale(GrainIndexDefinition index, string identity, string what) =>
        new($"{IndexService.NameOf(index)} is stale: grain '{identity}' {what}");
}
