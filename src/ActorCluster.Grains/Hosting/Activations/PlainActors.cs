using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using Proto;
using Proto.Cluster;
using Activation = ActorCluster.Grains.Model.Activation;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>Starts and watches the plain virtual actors on this node, for whichever leader. It runs in the host actor.</summary>
sealed class PlainActors(IContext context, NodeContext node, KindHosts hosts, ActivationHost host)
{
    /// <summary>The running actors by their names.</summary>
    readonly Dictionary<string, (Activation Activation, PlainReplyGate Gate)> _running = new(StringComparer.Ordinal);

    /// <summary>The actors that have not confirmed their start yet, by their names, and the receivers of their outcomes.</summary>
    readonly Dictionary<string, (Activation Activation, Action<PID?, Failure?> Started)> _starting = new(StringComparer.Ordinal);

    readonly PlainGrainSupervision _supervision = SupervisionFor(context.System.Root, context.Self, node.FaultLog);

    /// <summary>Notifies the host actor that a plain actor could not start.</summary>
    internal sealed record StartFailed(PID Actor, Exception Reason);

    /// <summary>Returns the gate of a running actor, or null.</summary>
    public PlainReplyGate? GateOf(Activation activation) => _running.GetValueOrDefault(activation.Address.Id).Gate;

    /// <summary>Starts the actor of a listed activation.</summary>
    /// <param name="activation">The activation.</param>
    /// <param name="kind">Its kind.</param>
    /// <param name="gate">The gate of its replies.</param>
    /// <param name="started">Receives the actor or the failure, or neither if the activation has ended.</param>
    public void Start(Activation activation, ActivatedClusterKind kind, PlainReplyGate gate, Action<PID?, Failure?> started) =>
        context.ReenterAfter(MayStartAsync(activation.Identity, kind), async allowed =>
        {
            try
            {
                var isAllowed = await allowed;
                if (activation.State != ActivationState.Activating) started(null, null);
                else if (isAllowed) Spawn(activation, kind, gate, started);
                else started(null, Failures.NotExecuted(
                    ErrorCode.ActivationFailed, $"{activation.Kind}/{activation.Identity} was rejected by the spawn predicate of its kind"));
            }
            catch (Exception e) when (e is not Raft.InvariantViolationException)
            {
                // The predicate and the actor's constructor are application code. They fail the activation, not this host.
                started(null, GrainInstanceFactory.FailureOf(activation, e));
            }
        });

    public void Handle(StartFailed failed)
    {
        // The supervisor and the unanswered request both report the same failure, and the first has its cause.
        if (!_starting.Remove(failed.Actor.Id, out var starting)) return;
        var (activation, started) = starting;
        context.System.Root.Stop(failed.Actor);
        node.FaultLog.Threw(activation.Kind, activation.Identity, "its activation", failed.Reason);
        started(null, GrainInstanceFactory.FailureOf(activation, failed.Reason));
    }

    /// <summary>Handles the stop of a watched actor.</summary>
    public void Terminated(PID actor)
    {
        if (!_running.Remove(actor.Id, out var plain)) return;
        var ended = host.IsPassivating(plain.Activation)
            ? new ActivationEnded(plain.Activation, GrainEventKind.Passivated, "idle")
            : new ActivationEnded(plain.Activation, GrainEventKind.Deactivated, "it stopped");

        // Its last replies need a leader that still lists it.
        context.ReenterAfter(plain.Gate.Sent, () => context.Send(context.Self, ended));
    }

    /// <summary>Stops the actors whose kind a deployment has made replicated. Callers that have their PIDs then find the grains.</summary>
    public void StopReplaced()
    {
        foreach (var (activation, _) in _running.Values.Where(plain => hosts.IsKnown(plain.Activation.Kind)))
            host.Stop(activation, DeactivationReason.Moved);
    }

    static PlainGrainSupervision SupervisionFor(IRootContext root, PID host, HandlerLog log) =>
        new((actor, reason) => root.Send(host, new StartFailed(actor, reason)), log);

    void Spawn(Activation activation, ActivatedClusterKind kind, PlainReplyGate gate, Action<PID?, Failure?> started)
    {
        var root = context.System.Root;
        activation.HasDeactivationWork = true; // Any actor may handle Stopping, which a node's stop then waits for.
        var props = kind.Props
            .WithReceiverMiddleware(next => (receiver, envelope) =>
            {
                activation.Used(node.NowMs);
                return next(receiver, envelope);
            })
            .WithSenderMiddleware(gate.Gate)
            .WithGuardianSupervisorStrategy(_supervision);
        var identity = ClusterIdentity.Create(activation.Identity, activation.Kind);
        var pid = root.SpawnNamed(props, activation.Address.Id, spawned => spawned.Set(identity));
        _starting[pid.Id] = (activation, started);

        // The actor replies once it has started. If it cannot start, its supervisor reports that first.
        var timeout = node.Options.ActivationTimeout;
        context.ReenterAfter(root.RequestAsync<Touched>(pid, new Touch(), node.Deadlines.After(timeout)), touched =>
        {
            if (!touched.IsCompletedSuccessfully)
            {
                // This queues behind the supervisor's report, which has the actual cause.
                var late = new TimeoutException($"it did not start within {timeout.TotalMilliseconds:0} ms");
                context.Send(context.Self, new StartFailed(pid, late));
                return;
            }

            if (!_starting.Remove(pid.Id)) return;
            if (activation.State != ActivationState.Activating)
            {
                root.Stop(pid);
                started(null, null);
            }
            else
            {
                // Only plain actors are watched. A watch costs memory, and a replicated grain reports its own end.
                _running[pid.Id] = (activation, gate);
                context.Watch(pid);
                started(pid, null);
            }
        });
    }

    /// <summary>Calls the application's predicate. The task carries both its synchronous and its asynchronous exceptions.</summary>
    async Task<bool> MayStartAsync(string identity, ActivatedClusterKind kind) =>
        kind.CanSpawnIdentity is not { } ask || await ask(identity, node.Deadlines.After(node.Options.ActivationTimeout));
}
