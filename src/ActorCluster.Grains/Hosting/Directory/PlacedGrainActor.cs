using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Proto;
using Proto.Mailbox;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// A proxy on a partition's leader that forwards messages to an activation on another node. The leader commits that activation's turns only while it
/// is listed in <see cref="DirectoryIndex.Placed"/>. So the activation ends when this actor ends, whether or not the other node is notified.
/// </summary>
sealed class PlacedGrainActor(
    Activation activation, Attachment place, PlacedLink link, ActivationMemory memory, ActivationMailbox mailbox, PID host) : IActor, IActivationInbox
{
    CancellationTokenRegistration _life;
    bool _isOver;

    /// <summary>Reports that the remote activation has ended or that its node is unreachable.</summary>
    internal sealed record Over(string Why, bool IsIdle = false) : IIgnoreDeadLetterLogging
    {
        /// <summary>Gets whether the node itself has reported the end.</summary>
        public bool IsConfirmed { get; init; }
    }

    public static Props PropsOf(PlacedActivation placed, Func<Action<string>, PlacedLink> createLink, ActivationMemory memory, PID host)
    {
        var mailbox = new ActivationMailbox();
        return Props.Empty.WithProducer(Create).WithMailbox(() => mailbox.Mailbox);

        IActor Create(ActorSystem system, IContext context)
        {
            var self = context.Self;
            var link = createLink(why => system.Root.Send(self, new Over(why)));
            return new PlacedGrainActor(placed.Activation, placed.Host!, link, memory, mailbox, host);
        }
    }

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                activation.Inbox = this;
                memory.Resize(activation, ActivationMemory.OverheadBytes);
                var (root, self) = (context.System.Root, context.Self);
                _life = place.Lost.UnsafeRegister(_ => root.Send(self, new Over($"node {place.Name} was lost")), null);
                break;
            case Over over when !_isOver:
                _isOver = true;
                if (!over.IsConfirmed) link.CountLoss();
                var what = over.IsIdle ? GrainEventKind.Passivated : GrainEventKind.Deactivated;
                context.Send(host, new ActivationEnded(activation, what, over.Why) { MayLiveOn = !over.IsConfirmed });
                context.Stop(context.Self);
                break;
            case Stopping:
                activation.Inbox = null;
                memory.Resize(activation, 0);
                _life.Unregister();
                if (_isOver) break;
                context.Send(host, new ActivationEnded(activation, GrainEventKind.Deactivated, "it stopped"));
                _ = link.UnloadAsync(new UnloadGrain { Reason = (uint)activation.Reason, Text = "its partition's leader ended it" });
                break;
            case SystemMessage or Over:
                break;
            case Passivate passivate:
                // An application node has its own idle time. The request then only finds out whether the report of an end was lost.
                var idleMs = passivate.IsRoutine && place.IsApplication ? long.MaxValue : passivate.IdleMs;
                _ = link.RequestUnloadAsync(new() { Reason = (uint)DeactivationReason.Idle, IdleMs = (ulong)idleMs, Text = passivate.Reason });
                break;
            case Retire:
                _ = link.RequestUnloadAsync(new() { Reason = (uint)DeactivationReason.Moved, AfterTurn = true, Text = Retire.ToMove.Reason });
                break;
            case CheckedCall call:
                Forward(context, call.Call);
                break;
            case GrainCall call:
                Forward(context, CheckedCall.Strip(call, context.Headers));
                break;
            case Proto.Cluster.GrainRequestMessage request:
                Forward(context, ProtoClusterCalls.CallOf(request));
                break;
            case IMessage message:
                Forward(context, new GrainCall { MessageType = message.Descriptor.FullName, Message = message.ToByteString() });
                break;
            default:
                ReplyTarget.Of(context).Answer(
                    CallResponse.Of(Failures.NotExecuted(ErrorCode.InvalidArgument, $"{context.Message?.GetType().Name} is not a protobuf message")));
                break;
        }

        return Task.CompletedTask;
    }

    public bool TryReceive(object message)
    {
        // No call may overtake one in the mailbox.
        if (message is not CheckedCall call || !mailbox.IsIdle) return false;
        link.Forward(call.Call, new ReplyTarget(call.Reply), call);
        return true;
    }

    void Forward(IContext context, GrainCall call) => link.Forward(call, ReplyTarget.Of(context), context.Message as CheckedCall);
}
