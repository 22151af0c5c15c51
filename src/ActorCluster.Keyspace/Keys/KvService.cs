using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Keyspace;

/// <summary>
/// Executes requests on this node's replicas, one attempt each: writes on the leader, reads on any replica. A non-leader replies with the leader's
/// address. Thread-safe.
/// </summary>
sealed class KvService(KeyspaceState state, KeyspaceOptions options, DeadlineTokens deadlines)
{
    readonly RequestDispatcher _dispatcher = new(state, deadlines);
    readonly PartitionRecords _records = new(state, options, deadlines);

    /// <summary>Registers the handlers for key-value and route requests.</summary>
    public void Serve(LinkHandlers handlers)
    {
        _dispatcher.Register(
            handlers,
            Content.KvRequest,
            (_, message) => StartAsync(message.KvRequest, RequestDispatcher.TimeLeft(message), asked: null, addsMapVersion: false, message.Nested),
            reply => new LinkMessage { KvReply = reply },
            reply => reply.Failure,
            forClients: true,
            recordsAt: message => TargetOf(message.KvRequest, asked: null));
        handlers.Answer(Content.GetRoutes, (_, _) => ValueTask.FromResult(RoutesOrGate()), forClients: true);
    }

    /// <summary>Executes one attempt of a request.</summary>
    /// <param name="request">The request, which is untrusted and validated here.</param>
    /// <param name="timeLeft">The time until the caller's deadline, or zero if unspecified.</param>
    /// <param name="asked">The partition whose grain received the request, if any. Used for a session request without a key.</param>
    public ValueTask<KvReply> ExecuteAsync(KvRequest request, TimeSpan timeLeft, PartitionView? asked = null) =>
        StartAsync(request, timeLeft, asked, addsMapVersion: true);

    /// <summary>
    /// The dispatcher adds the map version to the failures of the requests that it passes on. On a leader, such a request then needs no further step
    /// here, which saves an asynchronous method per request.
    /// </summary>
    ValueTask<KvReply> StartAsync(KvRequest request, TimeSpan timeLeft, PartitionView? asked, bool addsMapVersion, NestedRequest? nested = null)
    {
        if ((RequestValidation.Check(request) ?? RequestValidation.CheckUnbound(request.IdempotencyKey)) is { } invalid) return Fail(invalid);
        // The replica checks the memory budget before each proposal, because a put may first wait for its turn.
        var admission = _dispatcher.Admit(TargetOf(request, asked), anyReplica: request.Get is not null);
        if (admission.IsRejected) return Fail(admission.Failure, admission.Partition?.Id ?? 0);
        _records.Attach(admission.Replica, request.Session, nested);
        var wait = TimeSpan.FromMilliseconds(request.Turn?.WaitMs ?? request.Watch?.WaitMs ?? 0);
        var deadline = _dispatcher.Deadline(options.RequestTimeout + wait, timeLeft);
        return admission.IsLeader && !addsMapVersion
            ? admission.Replica.ExecuteAsync(request, request.Session, deadline)
            : ExecuteAsync(admission.Replica, request, admission.IsLeader, deadline);
    }

    static RequestTarget TargetOf(KvRequest request, PartitionView? asked)
    {
        var key = Commands.KeyOf(request) ?? request.Key;
        var target = request.HasPartition ? RequestTarget.OfId(request.Partition)
            : key.Length > 0 ? RequestTarget.OfKey(key)
            : RequestTarget.Of(asked);
        if (request.OpenSession is not null) target = target with { IsForRestore = true };
        return request.HasSessionPartition ? target with { SessionPartition = request.SessionPartition } : target;
    }

    /// <summary>Executes a request on a replica. Some reads require the leader, so a follower adds the leader's address to its rejection.</summary>
    async ValueTask<KvReply> ExecuteAsync(PartitionReplica replica, KvRequest request, bool leads, CancellationToken deadline)
    {
        var reply = await replica.ExecuteAsync(request, leads ? request.Session : null, deadline);
        if (!leads && reply.Failure is { Code: ErrorCode.NotLeader, LeaderAddress: "" } failure)
            failure.LeaderAddress = state.Route(replica.Partition).Address ?? "";
        state.Complete(reply.Failure);
        return reply;
    }

    /// <summary>The code <c>Conflict</c> lets actorctl distinguish a node that waits for an upgrade from one that has not joined.</summary>
    LinkMessage RoutesOrGate() => state.GateFailure(ErrorCode.Conflict) is { } gate ? new() { Failure = gate } : new() { Routes = Routes() };

    Routes Routes()
    {
        var routes = new Routes();
        if (state.Map is not { } map || state.Fence is not null) return routes;
        routes.MapVersion = map.Version;
        foreach (var partition in map.Partitions)
        {
            var route = state.Route(partition);
            var leader = route.Local is null ? route.Address ?? "" : state.Address;
            routes.Partitions.Add(new Route { Partition = partition.Id, FirstHash = partition.FirstHash, Leader = leader, Root = partition.Root });
        }

        routes.Nodes.Add(state.Members.Members.Values.Where(m => m.IsActive).Select(m => m.Address));
        foreach (var (alias, kind) in state.KindAliases?.Invoke() ?? []) routes.KindAliases[alias] = kind;
        return routes;
    }

    static ValueTask<KvReply> Fail(Failure failure, uint partition = 0) =>
        ValueTask.FromResult(new KvReply { Failure = failure, Partition = partition });
}
