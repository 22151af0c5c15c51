using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using Proto;
using Proto.Cluster;
using Activation = ActorCluster.Grains.Model.Activation;

namespace ActorCluster.Grains.Hosting;

/// <summary>Activates plain virtual actors of the partitions that this node leads.</summary>
/// <param name="node">This node.</param>
/// <param name="outcomes">Receives the failures.</param>
/// <param name="started">Receives an actor that has started, with the gate of its replies.</param>
sealed class PlainActivator(NodeContext node, IActivationOutcomes outcomes, Action<Activation, PID, PlainReplyGate> started)
{
    /// <summary>Notifies the host actor that a plain actor could not start.</summary>
    internal sealed record StartFailed(Activation Activation, Exception Reason);

    public void Begin(IContext context, Activation activation, ActivatedClusterKind kind, PartitionView partition)
    {
        if (node.State.Replica(partition.Group) is not { } replica)
        {
            outcomes.Failed(activation, ReplicatedActivator.NoReplica(node, partition));
            return;
        }

        var identity = ClusterIdentity.Create(activation.Identity, activation.Kind);
        context.ReenterAfter(MayStartAsync(activation.Identity, kind), async allowed =>
        {
            bool isAllowed;
            try
            {
                isAllowed = await allowed;
            }
            catch (Exception e) when (e is not Raft.InvariantViolationException)
            {
                outcomes.Failed(activation, GrainInstanceFactory.FailureOf(activation, e));
                return;
            }

            if (activation.State != ActivationState.Activating) return;
            if (!isAllowed)
            {
                outcomes.Failed(activation, Failures.NotExecuted(
                    ErrorCode.ActivationFailed,
                    $"{activation.Kind}/{activation.Identity} was rejected by the spawn predicate of its kind"));
                return;
            }

            var (root, self) = (context.System.Root, context.Self);
            var gate = new PlainReplyGate(activation, replica, node);
            activation.HasDeactivationWork = true; // Any actor may handle Stopping, which a node's stop then waits for.
            var props = kind.Props
                .WithReceiverMiddleware(next => (ctx, envelope) =>
                {
                    activation.Used(node.NowMs);
                    return next(ctx, envelope);
                })
                .WithSenderMiddleware(gate.Gate)
                .WithGuardianSupervisorStrategy(new PlainGrainSupervision(reason => root.Send(self, new StartFailed(activation, reason))));
            PID pid;
            try
            {
                pid = root.SpawnNamed(props, activation.Address.Id, spawned => spawned.Set(identity));
            }
            catch (Exception e) when (e is not Raft.InvariantViolationException)
            {
                // The actor's constructor runs here. Its exception fails the activation, not this host.
                outcomes.Failed(activation, GrainInstanceFactory.FailureOf(activation, e));
                return;
            }

            context.Watch(pid);
            // The actor replies once it has started. If it cannot start, its supervisor reports that first.
            var touched = root.RequestAsync<Touched>(pid, new Touch(), node.Deadlines.After(node.Options.ActivationTimeout));
            context.ReenterAfter(touched, done =>
            {
                if (done.IsCompletedSuccessfully) started(activation, pid, gate);
                // This queues behind the supervisor's report, which has the actual cause.
                else
                    context.Send(
                        self,
                        new StartFailed(
                            activation,
                            new TimeoutException($"it did not start within {node.Options.ActivationTimeout.TotalMilliseconds:0} ms")));
            });
        });
    }

    /// <summary>Calls the application's predicate. The task carries both its synchronous and its asynchronous exceptions.</summary>
    async Task<bool> MayStartAsync(string identity, ActivatedClusterKind kind) =>
        kind.CanSpawnIdentity is not { } ask || await ask(identity, node.Deadlines.After(node.Options.ActivationTimeout));
}
