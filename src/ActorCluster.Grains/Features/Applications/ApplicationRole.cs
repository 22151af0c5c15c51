using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Protocol.Deployments;
using Proto;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>
/// What an application node does in addition to hosting grains: it gives activations away while it is impaired or has more than its
/// share, and ends all of them before it stops. This class is thread-safe.
/// </summary>
sealed class ApplicationRole(IRootContext root, PID host, NodeContext node, StorageNodes storage, NotificationRelay relay, GuestIndex guests)
{
    /// <summary>The number of heartbeats within which an impaired node gives its activations away.</summary>
    const int EvacuationSteps = 3;

    static readonly long HeartbeatMs = (long)ApplicationLimits.Heartbeat.TotalMilliseconds;
    static readonly long EvacuationDelayMs = 5 * HeartbeatMs / 2;

    static readonly TimeSpan DrainPause = TimeSpan.FromMilliseconds(20);

    /// <summary>How often the activations that have arrived late, or could not end yet, are asked again.</summary>
    static readonly TimeSpan RetirePause = TimeSpan.FromMilliseconds(200);

    long _nextShedMs;
    (long? SinceMs, int Step) _evacuation;

    public StorageNodes Storage => storage;

    /// <summary>Gives activations away if a response to a heartbeat asks for it: more if the node is avoided, and otherwise 1%.</summary>
    public void Shed(ApplicationReply reply)
    {
        if (!reply.IsAvoided && !reply.IsOverloaded) return;

        // Every storage node responds to the same heartbeat.
        var dueMs = Volatile.Read(ref _nextShedMs);
        if (node.NowMs < dueMs || Interlocked.CompareExchange(ref _nextShedMs, node.NowMs + (9 * HeartbeatMs / 10), dueMs) != dueMs) return;
        if (reply.IsAvoided) Evacuate();
        else root.Send(host, new Guests.Shed(Math.Max(1, guests.Count / 100)));
    }

    void Evacuate()
    {
        // The other nodes may be about to report the same cause.
        if (storage.Fitness.AvoidedSinceMs is not { } sinceMs || node.NowMs - sinceMs < EvacuationDelayMs) return;

        // A node that was only overloaded stops being slow after some steps, and keeps the rest.
        if (storage.Fitness.IsRecovering) return;
        if (_evacuation.SinceMs != sinceMs) _evacuation = (sinceMs, Step: (guests.Count / EvacuationSteps) + 1);

        // An activation that arrives after all leaders avoid this node can run nowhere else, and would only come back.
        root.Send(host, new Guests.Evacuate(_evacuation.Step, BeganBeforeMs: sinceMs + EvacuationDelayMs));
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

        // Otherwise the storage nodes report a gap to the observers.
        if (guests.Count == 0 && relay.IsEmpty) await storage.AnnounceAsync(ApplicationStage.Detached).ConfigureAwait(false);
    }
}
