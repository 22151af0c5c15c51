using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Deployments;
using Proto;

namespace ActorCluster.Grains.Applications;

/// <summary>
/// What an application node does in addition to hosting grains: it gives activations away while it has more than its share, and ends all of them
/// before it stops. This class is thread-safe.
/// </summary>
sealed class ApplicationRole(IRootContext root, PID host, NodeContext node, StorageNodes storage, NotificationRelay relay, GuestIndex guests)
{
    static readonly TimeSpan DrainPause = TimeSpan.FromMilliseconds(20);

    /// <summary>How often the activations that have arrived late, or could not end yet, are asked again.</summary>
    static readonly TimeSpan RetirePause = TimeSpan.FromMilliseconds(200);

    long _nextShedMs;

    public StorageNodes Storage => storage;

    /// <summary>Retires 1% of the activations, at most once per heartbeat, because every storage node responds to it.</summary>
    public void Shed()
    {
        var dueMs = Volatile.Read(ref _nextShedMs);
        var nextMs = node.NowMs + (long)(0.9 * ApplicationLimits.Heartbeat.TotalMilliseconds);
        if (node.NowMs < dueMs || Interlocked.CompareExchange(ref _nextShedMs, nextMs, dueMs) != dueMs) return;
        root.Send(host, new Guests.Shed(Math.Max(1, guests.Count / 100)));
    }

    /// <summary>
    /// Moves the activations to other nodes, and gives the work in progress some time. This node still runs the grains whose code no other node has.
    /// </summary>
    public async Task DrainAsync(TimeSpan patience)
    {
        node.State.Handovers.BeginStop(patience, node.Time);
        await storage.AnnounceAsync(ApplicationStage.Draining).ConfigureAwait(false);
        root.Send(host, new Guests.Drain());
        await node.State.Handovers.FinishRunningAsync(node.Time).ConfigureAwait(false);
    }

    /// <summary>Ends all activations after their turns, and detaches. What remains after <paramref name="patience"/> is lost, and retried.</summary>
    public async Task DetachAsync(TimeSpan patience)
    {
        node.State.Handovers.BeginStop(patience, node.Time);
        var endMs = node.NowMs + (long)patience.TotalMilliseconds;
        await storage.AnnounceAsync(ApplicationStage.Closed).ConfigureAwait(false);
        for (var retireMs = 0L; (guests.Count > 0 || !relay.IsEmpty) && node.NowMs < endMs && storage.WhyDetached is null;)
        {
            if (node.NowMs >= retireMs)
            {
                root.Send(host, new Guests.Drain());
                retireMs = node.NowMs + (long)RetirePause.TotalMilliseconds;
            }

            await Task.Delay(DrainPause, node.Time).ConfigureAwait(false);
        }

        // The calls of stateless workers have no activations.
        await node.State.Handovers.ShutAsync(node.Time).ConfigureAwait(false);

        // Otherwise the storage nodes treat the end as a loss, and report a gap to the observers.
        if (guests.Count == 0 && relay.IsEmpty) await storage.AnnounceAsync(ApplicationStage.Detached).ConfigureAwait(false);
    }
}
