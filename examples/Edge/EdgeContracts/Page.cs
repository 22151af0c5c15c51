namespace Edge.Contracts;

/// <summary>One page of a list.</summary>
/// <param name="Data">The items. A page with fewer than <paramref name="Limit"/> items is not necessarily the last.</param>
/// <param name="Limit">The maximum page size.</param>
/// <param name="Next">The value to pass as <c>from</c> for the next page, or null if this is the last page.</param>
public sealed record Page<T>(IReadOnlyList<T> Data, int Limit, string? Next = null);
