using Proto;
using Proto.Cluster;
using Proto.Cluster.Identity;

namespace ActorCluster;

/// <summary>Makes the requests and lookups of Proto.Cluster wait until the node has joined, for up to the request timeout.</summary>
/// <param name="name">The name of the node.</param>
/// <param name="awaitStart">Waits until the node has started, and starts it if the host may be waiting for the caller.</param>
/// <param name="timeout">The request timeout.</param>
/// <param name="time">The node's clock.</param>
sealed class JoiningCluster(string name, Func<CancellationToken, Task> awaitStart, TimeSpan timeout, TimeProvider time) : IIdentityLookup
{
    readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets or sets the node's lookup, which exists once the node knows its identity.</summary>
    public IIdentityLookup? Lookup { get; set; }

    public void SetJoined() => _joined.TrySetResult();

    public IClusterContext Delay(IClusterContext inner) => new Context(this, inner);

    public async Task<PID?> GetAsync(ClusterIdentity clusterIdentity, CancellationToken ct) =>
        await HasJoinedAsync(ct).ConfigureAwait(false) ? await Lookup!.GetAsync(clusterIdentity, ct).ConfigureAwait(false) : null;

    public Task RemovePidAsync(ClusterIdentity clusterIdentity, PID pid, CancellationToken ct) =>
        Lookup?.RemovePidAsync(clusterIdentity, pid, ct) ?? Task.CompletedTask;

    public Task SetupAsync(Cluster cluster, string[] kinds, bool isClient) => Lookup!.SetupAsync(cluster, kinds, isClient);

    public Task ShutdownAsync() => Lookup?.ShutdownAsync() ?? Task.CompletedTask;

    async ValueTask<bool> HasJoinedAsync(CancellationToken ct)
    {
        if (_joined.Task.IsCompleted) return true;
        try
        {
            await awaitStart(ct).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return false; // Proto.Cluster reports a canceled request as a timeout.
        }

        await _joined.Task.WaitAsync(timeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _joined.Task.IsCompleted;
    }

    TimeoutException NotJoined() => new($"The request was not sent, because node {name} has not joined its cluster yet.");

    sealed class Context(JoiningCluster joining, IClusterContext inner) : IClusterContext
    {
        public async Task<T?> RequestAsync<T>(ClusterIdentity clusterIdentity, object message, ISenderContext context, CancellationToken ct) =>
            await joining.HasJoinedAsync(ct).ConfigureAwait(false)
                ? await inner.RequestAsync<T>(clusterIdentity, message, context, ct).ConfigureAwait(false)
                : throw joining.NotJoined();
    }
}
