using System.Collections.Concurrent;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>Has one pacer for this node's own code, and one for each application whose code runs on other nodes. It is thread-safe.</summary>
sealed class BackgroundPacers(NodeContext node, KindHosts hosts)
{
    /// <summary>This is less than a node has for its own code, because every leader may send that many to the same host.</summary>
    const int AlwaysRunningElsewhere = 8;

    /// <summary>A host that takes longer counts as busy. The limit keeps one stalled host from pausing the work of the others.</summary>
    static readonly TimeSpan CreditTimeout = TimeSpan.FromMilliseconds(500);

    readonly BackgroundPacer _own = new(node.Scheduler.Schedule, node.Time);
    readonly ConcurrentDictionary<string, BackgroundPacer> _ofApplications = new(StringComparer.Ordinal);

    public BackgroundPacer Of(string kind)
    {
        if (hosts.HasCode(kind) || hosts.Catalog.Builds.FirstOrDefault(build => build.Find(kind) is not null) is not { } remote) return _own;
        return _ofApplications.GetOrAdd(remote.Manifest.Name, static (application, self) => self.Create(application), this);
    }

    BackgroundPacer Create(string application)
    {
        var rounds = 0U;
        return new BackgroundPacer(node.Scheduler.Schedule, node.Time)
        {
            AlwaysRunning = AlwaysRunningElsewhere,
            AskHostAsync = () => AskAsync(application, rounds++),
        };
    }

    /// <summary>Grains are spread evenly over the hosts, so each round asks only the next one.</summary>
    async Task<HostCredit> AskAsync(string application, uint round)
    {
        var catalog = hosts.Catalog;
        var candidates = catalog.HostsOf(build => build != catalog.Own.Build && build.Manifest.Name == application);

        // Without a host, the calls fail immediately.
        if (candidates.Count == 0) return default;
        var host = candidates[(int)(round % candidates.Count)];
        var reply = await hosts.AskAsync(host, new DeploymentRequest { AskCredit = true }, CreditTimeout, default).ConfigureAwait(false);

        // A host that does not respond in time lags. Any other failure reports no lag.
        return reply.Failure is { Code: ErrorCode.DeadlineExceeded }
            ? new HostCredit(CreditTimeout, IsMemoryShort: false)
            : new HostCredit(TimeSpan.FromMilliseconds(reply.LagMs), reply.IsMemoryShort);
    }
}
