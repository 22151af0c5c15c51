using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>
/// Remembers the latest faults of application code on one node, by grain and by cause. The two have separate budgets, so that one bug that hits
/// many grains does not displace a rare one. This class is thread-safe.
/// </summary>
sealed class RecentFaults(string node, TimeProvider time)
{
    public const int MaxBytesByGrain = 4 * 1024 * 1024;
    public const int MaxBytesByCause = 1024 * 1024;

    const int OverheadBytes = 512;

    readonly RecentValues<(string Kind, string Identity), GrainFault> _byGrain = new(MaxBytesByGrain);
    readonly RecentValues<(string Kind, string Method, string Type), FaultGroup> _byCause = new(MaxBytesByCause);
    readonly Lock _gate = new();

    public void Add(string kind, string identity, string method, ExceptionDetail exception, string? traceId = null)
    {
        var fault = new GrainFault
        {
            Kind = kind,
            Identity = identity,
            Method = method,
            UnixMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds(),
            Exception = new ExceptionDetail(exception) { Fields = "" },
            Node = node,
            TraceId = traceId ?? "",
        };
        var (cause, bytes) = ((kind, method, exception.Type), OverheadBytes + (sizeof(char) * fault.CalculateSize()));
        lock (_gate)
        {
            var group = _byCause.Find(cause) ?? new FaultGroup { FirstMs = fault.UnixMs };
            group.Last = fault;
            group.Count++;
            _byCause.Set(cause, group, bytes);
            _byGrain.Set((kind, identity), fault, bytes);
        }
    }

    /// <summary>Drops the faults of an erased grain, whose messages may quote its data.</summary>
    public void Forget(string kind, string identity)
    {
        lock (_gate)
        {
            _byGrain.Remove((kind, identity));
            foreach (var last in _byCause.NewestFirst.Select(group => group.Last).ToList())
                if (last.Kind == kind && last.Identity == identity) _byCause.Remove((kind, last.Method, last.Exception.Type));
        }
    }

    /// <summary>Returns a grain's last fault on this node, or null if none is remembered.</summary>
    public GrainFault? LastOf(string kind, string identity)
    {
        lock (_gate) return _byGrain.Find((kind, identity))?.Clone();
    }

    /// <summary>Returns the causes that occurred most recently in some kinds.</summary>
    public FaultGroup[] Newest(Func<string, bool> includesKind, int count)
    {
        lock (_gate) return [.. _byCause.NewestFirst.Where(group => includesKind(group.Last.Kind)).Take(count).Select(group => group.Clone())];
    }
}
