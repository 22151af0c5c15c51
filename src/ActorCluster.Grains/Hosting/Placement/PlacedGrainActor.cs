using ActorCluster.Calls;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Proto;
using Proto.Mailbox;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// A proxy on a partition's leader that forwards messages to an activation on another node. The leader commits that activation's turns only while it
/// is listed in <see cref="GrainHost.Shared.Placed"/>. So the activation ends when this actor ends, whether or not the other node is notified.
/// </summary>
sealed class PlacedGrainActor(Activation activation, HostingNode place, GrainHost.Shared shared, PID host) : IActor
{
    /// <summary>How long the first attempt waits if no caller retries. The time doubles, because most handlers are quick and few are slow.</summary>
    const long FirstAttemptMs = 1000;

    CancellationTokenRegistration _life;
    bool _isOver;

    /// <summary>Reports that the remote activation has ended or that its node is unreachable.</summary>
    internal sealed record Over(string Why, bool IsIdle = false)
    {
        /// <summary>Gets whether the node itself has reported the end.</summary>
        public bool IsConfirmed { get; init; }
    }

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                var (root, self) = (context.System.Root, context.Self);
                _life = place.Life.UnsafeRegister(_ => root.Send(self, new Over($"node {place.Node} was lost")), null);
                break;
            case Over over when !_isOver:
                _isOver = true;
                var what = over.IsIdle ? GrainEventKind.Passivated : GrainEventKind.Deactivated;
                context.Send(host, new ActivationEnded(activation, what, over.Why) { MayLiveOn = !over.IsConfirmed });
                context.Stop(context.Self);
                break;
            case Stopping:
                _life.Unregister();
                if (_isOver) break;
                context.Send(host, new ActivationEnded(activation, GrainEventKind.Deactivated, "it stopped"));
                _ = UnloadAsync(new UnloadGrain { Reason = (uint)activation.Reason, Text = "its partition's leader ended it" });
                break;
            case SystemMessage or Over:
                break;
            case Passivate passivate:
                RequestUnload(context, new() { Reason = (uint)DeactivationReason.Idle, IdleMs = (ulong)passivate.IdleMs, Text = passivate.Reason });
                break;
            case Retire:
                RequestUnload(context, new() { Reason = (uint)DeactivationReason.Moved, AfterTurn = true, Text = Retire.ToMove.Reason });
                break;
            case CheckedCall call:
                Forward(context, call.Call);
                break;
            case GrainCall call:
                Forward(context, CheckedCall.Strip(call, context.Headers));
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

    void Forward(IContext context, GrainCall call)
    {
        activation.Used(shared.NowMs);
        _ = ForwardAsync(context.System.Root, context.Self, call, ReplyTarget.Of(context));
    }

    async Task ForwardAsync(IRootContext root, PID self, GrainCall call, ReplyTarget asker)
    {
        var patience = call.TimeLeftMs > 0 ? TimeSpan.FromMilliseconds(call.TimeLeftMs) : shared.Options.RequestTimeout;
        var attempt = new object();
        var isRetriedHere = call.Tick is not null || call is { Transaction: not null, Session: not null };
        var reply = TryBegin(call, attempt)
            ? await (isRetriedHere ? CallInAttemptsAsync(call, patience) : CallAsync(call, patience))
            : new GrainReply { Failure = PlannedTransfers.Deferral(activation) };
        shared.State.Handovers.Leave(attempt);
        if (IsOver(reply.Failure)) root.Send(self, new Over(reply.Failure.Message));
        asker.Answer(new CallResponse(
            reply,
            asker.HasEnvelope || reply.Failure is not null ? null : shared.Kinds.ReadMessage(reply.MessageType, reply.Message)));
    }

    /// <summary>Has a planned change of the partition wait for an attempt, and returns false if the call must start after the change.</summary>
    bool TryBegin(GrainCall call, object attempt)
    {
        if (activation.Survives || call.Transaction is not null || call.IsCancellation() || call is { Session: null, Tick: null }) return true;
        if (shared.Hosts.Catalog.Find(activation.Kind)?.Find(call.MessageType) is { IsReadOnly: true }) return true;
        shared.State.Handovers.Enter(attempt, new DrainedCall(activation.Partition, activation.Kind, activation.Identity, call.MessageType));

        // A retry may belong to a handler that is running.
        return call is { Repeated: true, UsesNumber: false }
            || shared.Placed.GetValueOrDefault(activation.Address.Id) is not { Log: var log }
            || !PlannedTransfers.Defers(call, activation, log, shared.Execution);
    }

    /// <summary>The leader sends a tick or the start of a transaction only once and waits for minutes, so a lost reply would stall it.</summary>
    async ValueTask<GrainReply> CallInAttemptsAsync(GrainCall call, TimeSpan patience)
    {
        var longestMs = (long)shared.Options.RequestTimeout.TotalMilliseconds;
        var attemptMs = Math.Min(FirstAttemptMs, longestMs);
        var endsMs = shared.NowMs + (long)patience.TotalMilliseconds;
        for (var attempt = call; ;)
        {
            var beganMs = shared.NowMs;
            var reply = await CallAsync(attempt, TimeSpan.FromMilliseconds(Math.Clamp(endsMs - beganMs, 1, attemptMs)));
            var leftMs = endsMs - shared.NowMs;
            var hasTimedOut = reply.Failure is { Code: ErrorCode.DeadlineExceeded, Outcome: OutcomeKind.Unknown }
                && shared.NowMs - beganMs > attemptMs / 2;
            if (!hasTimedOut || leftMs <= 0 || activation.State == ActivationState.Ended) return reply;
            attempt = new GrainCall(call) { Repeated = true, PatienceMs = (uint)Math.Min(call.PatienceMs, leftMs) };
            attemptMs = Math.Min(2 * attemptMs, longestMs);
        }
    }

    async ValueTask<GrainReply> CallAsync(GrainCall call, TimeSpan patience)
    {
        var (answer, failure) = await AskAsync(new PlacedGrain { Id = activation.Address.Id, Call = call }, patience);
        return answer?.Reply ?? new GrainReply { Failure = failure };
    }

    /// <summary>Forwards the request, because only the hosting node knows whether the grain's turns and timers allow it to be unloaded.</summary>
    void RequestUnload(IContext context, UnloadGrain unload) => _ = RequestUnloadAsync(context.System.Root, context.Self, unload);

    async Task RequestUnloadAsync(IRootContext root, PID self, UnloadGrain unload)
    {
        if (IsOver(await UnloadAsync(unload))) root.Send(self, new Over("its actor no longer exists"));
    }

    async Task<Failure?> UnloadAsync(UnloadGrain unload) =>
        (await AskAsync(new PlacedGrain { Id = activation.Address.Id, Unload = unload }, shared.Options.ActivationTimeout)).Failure;

    async ValueTask<(PlacedReply? Reply, Failure? Failure)> AskAsync(PlacedGrain request, TimeSpan patience)
    {
        request.IsAdopted = place.IsAdopted;
        var (outcome, answer, why) = await shared.Links.AskAsync(place.Address, new LinkMessage { PlacedGrain = request }, patience, place.Life);
        return outcome switch
        {
            LinkOutcome.Answered => (answer!.PlacedReply, answer.Failure ?? answer.PlacedReply.Failure),
            LinkOutcome.NotSent =>
                (null, Failures.NotExecuted(ErrorCode.StaleEpoch, $"{place.Node}, which hosted {activation.Address}, cannot be reached: {why}")),
            _ => (null, Failures.Unknown(ErrorCode.DeadlineExceeded, $"{place.Node}, which hosts {activation.Address}, did not respond: {why}")),
        };
    }

    /// <summary>Returns whether a failure shows that the other node does not have the activation or is unavailable.</summary>
    static bool IsOver(Failure? failure) => failure is
    {
        Outcome: OutcomeKind.NotExecuted, Code: ErrorCode.StaleEpoch or ErrorCode.NodeStopping
        or ErrorCode.NotAMember or ErrorCode.NotLeader
    };
}
