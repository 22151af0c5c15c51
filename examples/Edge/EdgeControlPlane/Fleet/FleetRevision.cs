using ActorCluster.Protocol;

namespace EdgeControlPlane;

/// <summary>
/// Caches the fleet's revision on this control plane node, polling four times per second instead of on every heartbeat. While the fleet grain is
/// unavailable, heartbeat responses use the last known revision.
/// </summary>
public sealed class FleetRevision(ClusterNode node, IGrainCaller grains, TimeProvider time) : BackgroundService
{
    static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(250);

    long _newest;

    /// <summary>The latest known revision, or 0 before the first successful poll.</summary>
    public long Newest => Volatile.Read(ref _newest);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await node.Joined.WaitAsync(stoppingToken);
        for (; ; await Task.Delay(AskEvery, time, stoppingToken))
        {
            try
            {
                Volatile.Write(ref _newest, await grains.TheFleet().Revision());
            }
            catch (RequestFailedException)
            {
                // The next poll follows shortly.
            }
        }
    }
}
