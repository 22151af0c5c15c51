using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Queries;

/// <summary>Executes queries. The runtime's implementations of <see cref="IGrainCaller"/> implement this interface too.</summary>
interface IGrainQueryProvider
{
    /// <summary>Executes one page of a query across all partitions.</summary>
    /// <param name="query">The query, which is not modified.</param>
    /// <param name="after">The continuation token of the previous page, or null.</param>
    /// <param name="ct">Cancels the request before the caller's own timeout.</param>
    Task<GrainQueryResult> QueryAsync(GrainQuerySpec query, string? after, CancellationToken ct);
}

/// <summary>The merged replies of the partitions.</summary>
sealed class GrainQueryResult
{
    internal List<FoundGrain> Grains { get; } = [];

    internal IReadOnlyList<GrainIndexProgress> Indexes { get; init; } = [];

    internal long Count { get; set; }

    internal long Examined { get; set; }

    internal string? Next { get; set; }
}
