namespace ActorCluster.Calls;

/// <summary>Counts the requests of a run that have the same content or belong to the same series.</summary>
/// <param name="Count">The number of requests that were not rejected.</param>
/// <param name="Rejections">The number of requests that were rejected, and have left their position to the next one.</param>
record struct EqualRequests(uint Count, uint Rejections);
