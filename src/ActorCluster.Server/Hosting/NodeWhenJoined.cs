using ActorCluster.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Provides the application's node to clients that call through it. The node is resolved on each call, because the grains that it creates may depend
/// on those clients. An application accepts requests before its node has joined a cluster, so calls wait for the join for up to the request timeout.
/// </summary>
sealed class NodeWhenJoined(IServiceProvider services)
{
    readonly bool _isDesignTime = DesignTime.IsActive;

    /// <summary>Gets the node, which may not have started yet.</summary>
    public ClusterNode Node => services.GetRequiredService<ClusterNode>();

    TimeSpan RequestTimeout => services.GetRequiredService<IOptions<ActorClusterOptions>>().Value.RequestTimeout;

    public ValueTask<ClusterNode> GetAsync(CancellationToken ct)
    {
        if (_isDesignTime) return new(FailAtDesignTimeAsync(ct));
        var node = Node;
        return node.Joined is { IsCompleted: false } joined ? new(WaitAsync()) : ValueTask.FromResult(node);

        async Task<ClusterNode> WaitAsync()
        {
            // If the node has not joined by then, the call itself reports the failure.
            await joined.WaitAsync(RequestTimeout, NodeApi.TimeOf(services), ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return node;
        }
    }

    /// <summary>Waits as for a join, because a background service that failed immediately would stop the host before the tool has finished.</summary>
    async Task<ClusterNode> FailAtDesignTimeAsync(CancellationToken ct)
    {
        await Task.Delay(RequestTimeout, NodeApi.TimeOf(services), ct).ConfigureAwait(false);
        throw new InvalidOperationException(
            "The call failed because a design-time tool runs the application, so no node has started. "
            + "Move the call from the application's startup to a BackgroundService.");
    }
}
