using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Indexes;

/// <summary>A small grain, on which an index has the largest relative cost.</summary>
public interface IRanked : IGrain
{
    /// <summary>Counts a write and sets the rank.</summary>
    Task Write(long rank);
}

public sealed class RankedState
{
    public long Writes { get; set; }

    public long Rank { get; set; }
}

public class RankedGrain : Grain<RankedState>, IRanked
{
    public Task Write(long rank)
    {
        (State.Writes, State.Rank) = (State.Writes + 1, rank);
        return Task.CompletedTask;
    }
}

/// <summary>The same grain with one index.</summary>
[Grain("indexed-ranked")]
public interface IIndexedRanked : IRanked;

[GrainIndex(nameof(RankedState.Rank))]
public sealed class IndexedRankedGrain : RankedGrain, IIndexedRanked;
