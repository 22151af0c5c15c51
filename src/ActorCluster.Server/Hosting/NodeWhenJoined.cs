using ActorCluster.Client.Hosting;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Provides the application's node to clients that call through it. The node is resolved on each call, because the grains that it creates may depend
/// on those clients. Calls wait until the node has started, and then for up to the request timeout until it has joined a cluster.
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
        if (node.Lifetime is { HasStopped: true })
        {
            return ValueTask.FromException<ClusterNode>(new GrainCallException(Failures.NotExecuted(
                ErrorCode.NodeStopping,
                $"{node.Name} has stopped. Make the call in the StopAsync method of a hosted service that injects {nameof(IGrainCaller)}")));
        }

        return node is { Starting: "", Joined.IsCompleted: true } ? ValueTask.FromResult(node) : new(WaitAsync());

        async Task<ClusterNode> WaitAsync()
        {
            await node.AwaitJoinAsync(ct).ConfigureAwait(false);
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
