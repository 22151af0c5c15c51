using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Failure = ActorCluster.Protocol.Failure;
using What = ActorCluster.Protocol.Grains.PlacedGrain.WhatOneofCase;

namespace ActorCluster.Grains.Hosting;

/// <summary>Serves what leaders send to the node that runs their grains. This class is thread-safe.</summary>
sealed class GuestService(ActorSystem system, NodeContext node, GuestIndex guests)
{
    PID Host => PID.FromAddress(system.Address, WellKnownNames.HostActor);

    public ValueTask<PlacedReply> AnswerAsync(LinkMessage message, CancellationToken deadline)
    {
        var request = message.PlacedGrain;
        if (request.WhatCase is What.Host or What.Survey) return AskHostAsync(request, deadline);

        // The ID of an adopted activation also names its proxy, which may be on this node.
        var pid = request.IsAdopted ? guests.Adopted.GetValueOrDefault(request.Id) : PID.FromAddress(system.Address, request.Id);
        if (pid is null) return new(Fail(ErrorCode.StaleEpoch, $"{request.Id} has ended"));
        return request.WhatCase switch
        {
            What.Call => CallAsync(pid, message, deadline),
            What.Unload => new(new PlacedReply { Failure = Unload(pid, request) }),
            _ => new(Fail(ErrorCode.InvalidArgument, $"node {node.Name} does not support this type of request for {request.Id}")),
        };
    }

    async ValueTask<PlacedReply> CallAsync(PID pid, LinkMessage message, CancellationToken deadline)
    {
        var request = message.PlacedGrain;
        request.Call.TimeLeftMs = message.TimeLeftMs;
        var reply = new TaskCompletionSource<GrainReply>();
        using var timeout = deadline.UnsafeRegister(_ => reply.TrySetResult(MissingReplies.Late(pid)), null);
        system.Root.Send(pid, new ForwardedCall(request.Call, ReplyTarget.ReceiverOf(reply))
        {
            AdoptedId = request.IsAdopted ? request.Id : null,
            ConfirmedVersion = request.HasConfirmedVersion ? request.ConfirmedVersion : null,
        });
        return new PlacedReply { Reply = await reply.Task };
    }

    async ValueTask<PlacedReply> AskHostAsync(PlacedGrain request, CancellationToken deadline)
    {
        try
        {
            return await system.Root.RequestAsync<PlacedReply>(Host, request, deadline);
        }
        catch (DeadLetterException)
        {
            return Fail(ErrorCode.NodeStopping, $"node {node.Name} is stopping");
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            return new() { Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, $"node {node.Name} did not activate {request.Id} in time") };
        }
    }

    Failure? Unload(PID pid, PlacedGrain request)
    {
        var (id, unload) = (request.Id, request.Unload);
        if (ReferenceEquals(system.ProcessRegistry.Get(pid), system.DeadLetter))
            return Failures.NotExecuted(ErrorCode.StaleEpoch, $"{pid.Id} has ended");
        if (request.IsPlain && unload.IdleMs > 0) return null; // This node's own sweep stops an idle plain actor.
        if (unload.AfterTurn) system.Root.Send(pid, Retire.ToMove);
        else if (unload.IdleMs > 0) system.Root.Send(pid, new Passivate((long)unload.IdleMs, unload.Text));
        else system.Root.Send(Host, new Guests.Unload(id, ReasonOf(unload), unload.Text));
        return null;
    }

    static DeactivationReason ReasonOf(UnloadGrain unload) => (DeactivationReason)unload.Reason switch
    {
        // These describe the leader's node. This node continues, so an in-memory grain waits here for the next leader.
        DeactivationReason.NodeStopping or DeactivationReason.NodeRemoved => DeactivationReason.LeadershipLost,
        var reason => reason,
    };

    static PlacedReply Fail(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };
}
