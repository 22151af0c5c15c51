namespace EdgeAgent.Cache;

/// <summary>An entry in the artifact cache.</summary>
public readonly record struct CachedArtifact(string FunctionId, int Version, long Bytes, DateTimeOffset LastUsed);

public static class LeastRecentlyUsed
{
    /// <summary>
    /// Returns the artifacts to evict so that the rest fit the limit: least recently used first, and never one that is still needed.
    /// </summary>
    public static IReadOnlyList<CachedArtifact> ToEvict(IEnumerable<CachedArtifact> artifacts, long limit, Func<CachedArtifact, bool> isNeeded)
    {
        var byUse = artifacts.OrderBy(a => a.LastUsed).ToList();
        var bytes = byUse.Sum(a => a.Bytes);
        List<CachedArtifact> gone = [];
        foreach (var artifact in byUse)
        {
            if (bytes <= limit) break;
            if (isNeeded(artifact)) continue;
            bytes -= artifact.Bytes;
            gone.Add(artifact);
        }

        return gone;
    }
}
