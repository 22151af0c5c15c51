using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Owns all activations of a process, with one limit, one evictor and one idle sweep. It does not matter here whether an activation commits to this
/// node's log or through an <see cref="Attachment"/>. It also lists the proxies of grains that run elsewhere, because they take memory. It runs
/// in the host actor.
/// </summary>
sealed class ActivationHost(
    IContext context, NodeContext node, KindHosts hosts, GrainInstanceFactory factory, GrainStatistics statistics, Evictor evictor,
    ActivationRejections rejections) : IDisposable
{
    /// <summary>A request is rejected before its caller's attempt times out, so that the caller learns the cause.</summary>
    const int MaxWaitsForRoom = 10;

    readonly HashSet<Activation> _here = [];
    readonly HashSet<Activation> _elsewhere = [];

    /// <summary>The plain actors that drain their queues before they stop.</summary>
    readonly HashSet<Activation> _passivating = [];

    ITimer? _sweep;
    TimeSpan? _shortestIdle;

    /// <summary>Returns whether another activation fits. If not, one of the two actions runs later or immediately.</summary>
    /// <param name="runsHere">False for a proxy, which needs only memory.</param>
    /// <param name="waits">How often the request has been retried.</param>
    /// <param name="retry">Retries the request after some activations have ended.</param>
    /// <param name="reject">Rejects the request.</param>
    public bool HasRoom(bool runsHere, int waits, Action retry, Action<Failure> reject)
    {
        if (evictor.MakeRoom(runsHere ? _here.Count : 0) is not { } full) return true;
        if (waits < MaxWaitsForRoom)
        {
            context.ReenterAfter(Task.Delay(Evictor.Pause, node.Time), retry);
            return false;
        }

        rejections.Note(full);
        reject(full);
        return false;
    }

    /// <summary>Lists an activation that is about to begin, or corrects where it runs.</summary>
    public void Add(Activation activation, bool runsHere)
    {
        (runsHere ? _elsewhere : _here).Remove(activation);
        (runsHere ? _here : _elsewhere).Add(activation);
    }

    /// <summary>Creates the grain and the actor of a listed activation.</summary>
    /// <param name="activation">The activation. Nothing starts if it has ended by the time that its grain exists.</param>
    /// <param name="stored">The grain's committed state.</param>
    /// <param name="root">The root of the grain's partition.</param>
    /// <param name="log">Commits its turns.</param>
    /// <param name="started">Receives the actor or the failure, or neither if the activation has ended.</param>
    public void Start(Activation activation, StoredGrain stored, uint root, IGrainLog log, Action<PID?, Failure?> started) =>
        context.ReenterAfter(factory.MakeAsync(activation, stored, root), async making =>
        {
            var (turns, failure) = await making;
            if (turns is not null && activation.State == ActivationState.Activating)
            {
                started(factory.Spawn(context, activation, turns, log), null);
                return;
            }

            GrainInstanceFactory.Discard(turns?.Grain);
            started(null, failure);
        });

    /// <summary>Counts an activation that has begun to accept messages. A remote one is counted on the node that runs it.</summary>
    public void Activated(Activation activation)
    {
        activation.IsCounted = _here.Contains(activation);
        if (activation.IsCounted) statistics.Of(activation.Kind).Activated();
    }

    /// <summary>Stops the actor of an activation, whose grain then sees the reason.</summary>
    public void Stop(Activation activation, DeactivationReason why)
    {
        activation.Reason = why;
        context.System.Root.Stop(PidOf(activation));
    }

    /// <summary>Forgets an activation that has ended.</summary>
    public void Remove(Activation activation)
    {
        if (!_here.Remove(activation)) _elsewhere.Remove(activation);
        if (_passivating.Count > 0) _passivating.Remove(activation);
        if (activation.IsCounted) statistics.Of(activation.Kind).Deactivated();
        activation.IsCounted = false;
    }

    /// <summary>Returns the actors that run code of their grain when they stop.</summary>
    public PID[] WithDeactivationWork() => [.. _here.Where(activation => activation.HasDeactivationWork).Select(PidOf)];

    public bool IsPassivating(Activation plain) => _passivating.Contains(plain);

    public PID PidOf(Activation activation) => PID.FromAddress(context.System.Address, activation.Address.Id);

    public void Evict() => evictor.Run([.. _here, .. _elsewhere], _here.Count, Passivate);

    /// <summary>Sets the period of the sweeps. Another node can bring a kind with a shorter idle time.</summary>
    public void ScheduleSweeps()
    {
        var idle = hosts.ShortestIdle(node.Options.Idle);
        if (idle == _shortestIdle) return;
        _shortestIdle = idle;
        var (root, self) = (context.System.Root, context.Self);
        var every = TimeSpan.FromMilliseconds(Math.Max(50, GrainOptions.Limited(idle).TotalMilliseconds / 4));
        _sweep ??= node.Time.CreateTimer(_ => root.Send(self, Sweep.Instance), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _sweep.Change(every, every);
    }

    /// <summary>Asks the idle activations to end, those that have been idle for longest first.</summary>
    public void PassivateIdle()
    {
        var (divisor, reason) = _here.Count * 10L >= node.Options.MaxActivations * 9L ? (8, "idle, and the node is near its activation limit")
            : node.Options.IsMemoryShort() ? (8, "idle, and memory is low")
            : (1, "idle");
        var shortestMs = (long)hosts.ShortestIdle(node.Options.Idle).TotalMilliseconds / divisor;
        var nowMs = node.NowMs;
        var candidates = _here.Concat(_elsewhere).Where(a => a.State == ActivationState.Active && nowMs - a.LastUsedMs >= shortestMs);
        foreach (var activation in candidates.OrderBy(a => a.LastUsedMs).ThenBy(a => a.Epoch))
        {
            var options = hosts.OptionsOf(activation.Kind);
            var idleMs = (long)options.IdleOr(node.Options.Idle).TotalMilliseconds / divisor;
            if (options.IsSingleton || nowMs - activation.LastUsedMs < idleMs) continue;
            Passivate(activation, new Passivate(idleMs, reason) { IsRoutine = divisor == 1 });
        }
    }

    public void Dispose()
    {
        _sweep?.Dispose();
        evictor.Dispose();
    }

    void Passivate(Activation activation, Passivate request)
    {
        if (activation.Pid is { } pid) context.Send(pid, request);
        // A plain actor drains its queue. Its entry stays until it has stopped, so that two instances never run concurrently.
        else if (_passivating.Add(activation)) context.Poison(PidOf(activation));
    }

    public sealed class Sweep
    {
        public static readonly Sweep Instance = new();
    }
}
