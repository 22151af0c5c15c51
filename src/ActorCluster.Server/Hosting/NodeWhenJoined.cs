using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Provides the application's node to clients that call through it. The node is resolved on each call, because the grains that it creates may depend
/// on those clients. An application accepts requests before its node has joined a cluster, so calls wait for the join for up to the request timeout.
/// </summary>
sealed class NodeWhenJoined(IServiceProvider services)
{
    /// <summary>Gets the node, which may not have started yet.</summary>
    public ClusterNode Node => services.GetRequiredService<ClusterNode>();

    public ValueTask<ClusterNode> GetAsync(CancellationToken ct)
    {
        var node = Node;
        return node.Joined is { IsCompleted: false } joined ? new(WaitAsync()) : ValueTask.FromResult(node);

        async Task<ClusterNode> WaitAsync()
        {
            var timeout = services.GetRequiredService<IOptions<ActorClusterOptions>>().Value.RequestTimeout;
            // If the node has not joined by then, the call itself reports the failure.
            await joined.WaitAsync(timeout, NodeApi.TimeOf(services), ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return node;
        }
    }
}
