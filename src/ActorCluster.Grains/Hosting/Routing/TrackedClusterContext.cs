using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Grains.Hosting;

/// <summary>Counts a handler's <c>cluster.RequestAsync</c> as a possible write: its reply does not say whether it changed anything.</summary>
sealed class TrackedClusterContext(IClusterContext inner) : IClusterContext
{
    public Task<T?> RequestAsync<T>(ClusterIdentity clusterIdentity, object message, ISenderContext context, CancellationToken ct)
    {
        if (CallScope.Current is { IsForReader: true })
            return Task.FromException<T?>(new GrainCallException(ReaderRequests.Refusal("send a request to an actor")));
        CallScope.Current?.NoteWrite();
        return CallScope.Current?.Hold is { } hold ? AfterCommitAsync() : inner.RequestAsync<T>(clusterIdentity, message, context, ct);

        async Task<T?> AfterCommitAsync() => await hold.PassAsync().ConfigureAwait(false) is { } held
            ? throw new InvalidOperationException(held.Message)
            : await inner.RequestAsync<T>(clusterIdentity, message, context, ct).ConfigureAwait(false);
    }
}

static class TrackedRequests
{
    public static ClusterConfig WithTrackedRequests(this ClusterConfig config) =>
        config.WithClusterContextProducer(cluster => new TrackedClusterContext(config.ClusterContextProducer(cluster)));
}
