using ActorCluster.Protocol.Grains;

namespace ActorCluster;

/// <summary>A stored grain in a list.</summary>
/// <param name="Identity">The grain's identity.</param>
/// <param name="Version">The version of its last change.</param>
/// <param name="Bytes">The size of its stored state, without its collections.</param>
public sealed record GrainEntry(string Identity, ulong Version, int Bytes)
{
    /// <summary>Gets the state as JSON, or null if it was not requested or cannot be read.</summary>
    public string? StateJson { get; init; }

    /// <summary>Gets the reason why the requested state cannot be read, or null.</summary>
    public string? StateError { get; init; }

    /// <summary>Gets when its state, collections or reminders were last changed, or null if that was before release 0.4.0.</summary>
    public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>Gets the application version that made that change, or (repair), (import) or (rewind) for an operator.</summary>
    public string? ChangedBy { get; init; }
}

/// <summary>A grain that a typed query found.</summary>
/// <param name="Identity">The grain's identity.</param>
/// <param name="Version">The version of its last change.</param>
/// <param name="State">A copy of the committed state that matched the query.</param>
public sealed record GrainEntry<TState>(string Identity, ulong Version, TState State);

/// <summary>One page of a query. The work for a page is bounded, so a page can be short or empty although more results follow.</summary>
/// <param name="Items">The results.</param>
/// <param name="Next">The continuation token, or null on the last page. It is URL-safe and works on every node and client.</param>
/// <param name="Examined">The number of rows that the partitions read for this page.</param>
public sealed record GrainPage<T>(IReadOnlyList<T> Items, string? Next, long Examined);

/// <summary>One part of a count. The total is the sum of all parts.</summary>
/// <param name="Count">The number of grains in this part.</param>
/// <param name="Next">The continuation token, or null for the last part.</param>
public sealed record GrainCountPage(long Count, string? Next);

/// <summary>The state of an index across all partitions.</summary>
/// <param name="Name">The indexed properties, separated by commas. Two revisions of an index share a name during a deployment.</param>
/// <param name="Phase">Whether the index is being built, is ready in all partitions, or is being dropped.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="ReadyPartitions">The number of partitions that have built the index.</param>
/// <param name="IndexedGrains">The number of grains that the other partitions have processed so far.</param>
/// <param name="RemainingGrains">The number of grains that are still waiting to be processed.</param>
public sealed record GrainIndexProgress(
    string Name, GrainIndexPhase Phase, int Partitions, int ReadyPartitions, long IndexedGrains, long RemainingGrains);
