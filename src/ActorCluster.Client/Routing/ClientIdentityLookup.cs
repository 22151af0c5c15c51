using System.Collections.Concurrent;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Proto.Cluster;
using Proto.Cluster.Identity;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Client.Routing;

/// <summary>
/// Lets a client's <c>cluster.RequestAsync</c> locate virtual actors of any kind. It always queries the nodes and never resolves an identity itself.
/// Proto.Cluster caches the results.
/// </summary>
sealed class ClientIdentityLookup(NodeLinks links, ClientLeaders leaders, ActorClusterClientOptions options) : IIdentityLookup
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    // These maps are bounded. A forgotten epoch costs only one more attempt.
    readonly ConcurrentDictionary<ClusterIdentity, Located> _told = new();
    readonly ConcurrentDictionary<ClusterIdentity, Epoch> _refused = new();

    /// <summary>Waits for a partition without a leader, for up to the request timeout.</summary>
    public async Task<PID?> GetAsync(ClusterIdentity clusterIdentity, CancellationToken ct)
    {
        var deadline = links.Deadlines.After(options.RequestTimeout);
        for (var attempt = 0; ; attempt++)
        {
            var (pid, failure) = await LocateAsync(clusterIdentity, attempt, ct);
            var isFinal = failure is not null && !Failures.IsTransient(failure.Code);
            if (pid is not null || isFinal || deadline.IsCancellationRequested || ct.IsCancellationRequested || links.IsClosed) return pid;
            await Task.Delay(RetryPause, options.Time, CancellationToken.None);
        }
    }

    async Task<(PID? Pid, Failure? Failure)> LocateAsync(ClusterIdentity clusterIdentity, int attempt, CancellationToken ct)
    {
        var (partition, _) = await leaders.FindAsync(clusterIdentity.Identity, ct);
        if (leaders.Whom(partition, isRead: false, attempt) is not { } address) return default;
        var locate = new Locate { Kind = clusterIdentity.Kind, Identity = clusterIdentity.Identity };
        if (_refused.TryRemove(clusterIdentity, out var refused)) locate.Refused = refused;
        var (_, response, why) = await links.AskAsync(address, new LinkMessage { Locate = locate }, options.AttemptTimeout, ct);
        // Every node would reject this client. Proto.Cluster logs the exception, whereas a null result would hide the cause.
        if (response?.Failure is { Code: ErrorCode.UnknownCaller or ErrorCode.Refused or ErrorCode.TooManyRequests } rejected)
            throw ClusterRequestException.From(rejected);
        if (response?.Located is not { Failure: null } located)
        {
            var failure = response?.Failure ?? response?.Located?.Failure ?? Failures.NotExecuted(ErrorCode.NotLeader, why);
            leaders.Refused(partition, address, failure);
            return (null, failure);
        }

        if (_told.Count >= options.MaxCachedLocations) _told.Clear();
        _told[clusterIdentity] = located;
        return (PID.FromAddress(located.Address, located.Id), null);
    }

    public Task RemovePidAsync(ClusterIdentity clusterIdentity, PID pid, CancellationToken ct)
    {
        if (_refused.Count >= options.MaxCachedLocations) _refused.Clear();
        if (_told.TryRemove(clusterIdentity, out var told) && told.Id == pid.Id) _refused[clusterIdentity] = told.Epoch;
        return Task.CompletedTask;
    }

    public Task SetupAsync(Cluster cluster, string[] kinds, bool isClient) => Task.CompletedTask;

    public Task ShutdownAsync() => Task.CompletedTask;
}
