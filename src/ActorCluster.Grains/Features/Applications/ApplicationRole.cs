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

    /// <summary>Retires 1% of the activations per second while this node exceeds the mean by a quarter.</summary>
    public void Balance(uint mean)
    {
        // Without the added one, a single activation would move back and forth between two nodes.
        var count = guests.Count;
        var dueMs = Volatile.Read(ref _nextShedMs);
        if (count <= (mean * 1.25) + 1 || node.NowMs < dueMs) return;

        // Every storage node responds to each heartbeat, and only the first response counts.
        var nextMs = node.NowMs + (long)(0.9 * ApplicationLimits.Heartbeat.TotalMilliseconds);
        if (Interlocked.CompareExchange(ref _nextShedMs, nextMs, dueMs) == dueMs) root.Send(host, new Guests.Shed(Math.Max(1, count / 100)));
    }

    /// <summary>Moves the activations to other nodes. This node still runs grains for which there is no other.</summary>
    public async Task DrainAsync()
    {
        await storage.AnnounceAsync(ApplicationStage.Draining).ConfigureAwait(false);
        root.Send(host, new Guests.Drain());
    }

    /// <summary>Ends all activations after their turns, and detaches. What remains after <paramref name="patience"/> is lost, and retried.</summary>
    public async Task DetachAsync(TimeSpan patience)
    {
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

        // Otherwise the storage nodes treat the end as a loss, and report a gap to the observers.
        if (guests.Count == 0 && relay.IsEmpty) await storage.AnnounceAsync(ApplicationStage.Detached).ConfigureAwait(false);
    }
}
