using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Serves the <c>PlacedGrain</c> requests that a partition's leader and the node that hosts one of its grains exchange. This class is thread-safe.
/// </summary>
sealed class PlacedGrainService(ActorSystem system, GrainHost.Shared shared)
{
    public void Serve(LinkHandlers handlers) =>
        handlers.Answer(LinkMessage.ContentOneofCase.PlacedGrain, async (_, request) => new LinkMessage { PlacedReply = await AnswerAsync(request) });

    /// <summary>Reads rows of the collections of a grain that this node has placed.</summary>
    public PlacedReply ReadRows(PlacedGrain request) =>
        shared.Placed.GetValueOrDefault(request.Id)?.Collections?.Read(request.ReadRows) ?? Superseded(request);

    static ForwardedCall CallOf(PlacedGrain request, IReplyReceiver reply) => new(request.Call, reply)
    {
        AdoptedId = request.IsAdopted ? request.Id : null,
        ConfirmedVersion = request.HasConfirmedVersion ? request.ConfirmedVersion : null,
    };

    PlacedReply Superseded(PlacedGrain request) => new()
    {
        Failure = Failures.NotExecuted(ErrorCode.StaleEpoch, $"{request.Id} was superseded: node {shared.NodeName} no longer commits its turns"),
    };

    async ValueTask<PlacedReply> AnswerAsync(LinkMessage message)
    {
        var (request, deadline) = (message.PlacedGrain, shared.Deadlines.After(TimeSpan.FromMilliseconds(message.TimeLeftMs)));
        // The ID of an adopted activation also names its proxy, which may be on this node.
        var pid = request.IsAdopted ? shared.Adopted.GetValueOrDefault(request.Id) : PID.FromAddress(system.Address, request.Id);
        if (pid is null) return new PlacedReply { Failure = Failures.NotExecuted(ErrorCode.StaleEpoch, $"{request.Id} has ended") };
        switch (request.WhatCase)
        {
            case PlacedGrain.WhatOneofCase.Host:
                return await AskHostAsync(RemoteActivationHost.ActorName, request, deadline);
            case PlacedGrain.WhatOneofCase.Survey:
                return await AskHostAsync(GrainHost.ActorName, request, deadline);
            case PlacedGrain.WhatOneofCase.Call:
                request.Call.TimeLeftMs = message.TimeLeftMs;
                var reply = new TaskCompletionSource<GrainReply>();
                using (deadline.UnsafeRegister(_ => reply.TrySetResult(CallRouter.Late(pid)), null))
                {
                    system.Root.Send(pid, CallOf(request, ReplyTarget.ReceiverOf(reply)));
                    return new PlacedReply { Reply = await reply.Task };
                }

            case PlacedGrain.WhatOneofCase.Unload:
                return new PlacedReply { Failure = Unload(pid, request.Id, request.Unload) };
            case PlacedGrain.WhatOneofCase.Ended:
                if (IsHere(pid)) system.Root.Send(pid, new PlacedGrainActor.Over(request.Ended.Text, request.Ended.Idle) { IsConfirmed = true });
                return new PlacedReply();
            case PlacedGrain.WhatOneofCase.Commit when shared.Placed.TryGetValue(request.Id, out var placed):
                // The entry is valid only in the term whose leader assigned the activation's epoch.
                request.Commit.Entry.OnlyInTerm = true;
                placed.Collections?.BeforeCommit(request.Commit.Entry);
                var (applied, notApplied, index) =
                    await placed.Log.CommitAsync(request.Commit.Entry, request.Commit.Session, request.Commit.Hash, deadline);
                return new PlacedReply { Applied = applied, Version = index, Failure = notApplied };
            case PlacedGrain.WhatOneofCase.Look when request.Look.Calls.Count > 0 && shared.Placed.TryGetValue(request.Id, out var placed):
                var (batch, unread) = await placed.Log.ReadAsync(request.Look.Calls, deadline);
                return new PlacedReply { Version = batch?.Grain.Version ?? 0, AreNew = { batch?.AreNew ?? [] }, Failure = unread };
            case PlacedGrain.WhatOneofCase.Look when shared.Placed.TryGetValue(request.Id, out var placed):
                var (looked, notLooked) = await placed.Log.ReadVersionAsync(request.Look.Session, request.Look.Hash, deadline);
                return new PlacedReply { Applied = looked.Stored, Version = looked.Version, Failure = notLooked };
            case PlacedGrain.WhatOneofCase.Commit or PlacedGrain.WhatOneofCase.Look:
                return Superseded(request);
            case PlacedGrain.WhatOneofCase.ReadRows:
                // The rows may be on disk. The grain scheduler is avoided, because its threads may all wait for rows from other nodes.
                return await Task.Run(() => ReadRows(request), CancellationToken.None);
            default:
                return new PlacedReply
                {
                    Failure = Failures.NotExecuted(
                        ErrorCode.InvalidArgument,
                        $"node {shared.NodeName} does not support this type of request for {request.Id}"),
                };
        }
    }

    async ValueTask<PlacedReply> AskHostAsync(string host, PlacedGrain request, CancellationToken deadline)
    {
        try
        {
            return await system.Root.RequestAsync<PlacedReply>(PID.FromAddress(system.Address, host), request, deadline);
        }
        catch (DeadLetterException)
        {
            return new PlacedReply { Failure = Failures.NotExecuted(ErrorCode.NodeStopping, $"node {shared.NodeName} is stopping") };
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            return new PlacedReply
            {
                Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, $"node {shared.NodeName} did not activate {request.Id} in time"),
            };
        }
    }

    Failure? Unload(PID pid, string id, UnloadGrain unload)
    {
        if (!IsHere(pid)) return Failures.NotExecuted(ErrorCode.StaleEpoch, $"{pid.Id} has ended");
        var reason = (DeactivationReason)unload.Reason;
        if (unload.AfterTurn) system.Root.Send(pid, Retire.ToMove);
        else if (unload.IdleMs > 0) system.Root.Send(pid, new Passivate((long)unload.IdleMs, unload.Text));
        else system.Root.Send(RemoteActivationHost.PidOf(system), new RemoteActivationHost.Unload(id, reason, unload.Text));
        return null;
    }

    bool IsHere(PID pid) => !ReferenceEquals(system.ProcessRegistry.Get(pid), system.DeadLetter);
}
