using System.Collections.Concurrent;
using ActorCluster.Grains.Diagnostics;

namespace ActorCluster.Grains.Hosting;

/// <summary>Holds the statistics of each kind on one node. This class is thread-safe.</summary>
sealed class GrainStatistics(GrainKinds kinds, TimeProvider time)
{
    readonly ConcurrentDictionary<string, KindStatistics> _kinds = new(StringComparer.Ordinal);

    /// <summary>Gets the kinds that this node hosts or has served.</summary>
    public IEnumerable<string> Names => kinds.Names.Union(_kinds.Keys, StringComparer.Ordinal);

    /// <param name="kind">A kind that exists. A name that only a caller has supplied would never be released.</param>
    public KindStatistics Of(string kind) => _kinds.GetOrAdd(kind, static (kind, self) => self.Create(kind), this);

    KindStatistics Create(string kind) => new(kind, [.. kinds.MethodsOf(kind).Select(method => method.Key)], time);
}
