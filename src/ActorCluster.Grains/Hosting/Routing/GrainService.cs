using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Serves requests to this node's grains: it checks what the caller may claim, and starts a <see cref="CallAttempt"/>. A non-leader replies with the
/// leader's address. This class is thread-safe.
/// </summary>
sealed class GrainService(
    ActorSystem system, NodeContext node, KindHosts hosts, DirectoryIndex directory, GrainFinder finder, GrainMover mover, CallRouter router,
    PartitionRecords records, LocalWorkers workers, Func<string, KindCalls> createCalls) : IAsyncDisposable
{
    readonly RequestDispatcher _dispatcher = new(node.State, node.Deadlines);
    readonly ConcurrentDictionary<string, KindCalls> _calls = new(StringComparer.Ordinal);

    public LocalWorkers Workers => workers;

    /// <inheritdoc cref="CallRouter.Transactions"/>
    public ITransactionHost Transactions { get => router.Transactions; set => router.Transactions = value; }

    public void Serve(LinkHandlers handlers)
    {
        // Proto.Actor notifies only the sender of a message that a stopped actor did not handle.
        system.EventStream.Subscribe<DeadLetterEvent>(letter =>
        {
            (letter.Message as CheckedCall)?.Reply?.Receive(new CallResponse(MissingReplies.Gone(letter.Pid), null));
            (letter.Message as WorkerPool.Call)?.Fail(ErrorCode.NodeStopping, "the node is stopping");
        });
        handlers.Answer(LinkMessage.ContentOneofCase.GrainRequest, RespondAsync, forClients: true);
        _dispatcher.Register(
            handlers,
            LinkMessage.ContentOneofCase.Locate,
            (_, message) => LocateAsync(message),
            reply => new LinkMessage { Located = reply },
            forClients: true);
    }

    /// <summary>Executes one attempt of a call on this node's activation.</summary>
    /// <param name="question">The call.</param>
    /// <param name="from">The calling peer, or null for a call that originates on this node, such as a reminder tick.</param>
    /// <param name="cancellation">Cancels a local call of a stateless worker.</param>
    internal ValueTask<GrainReply> CallAsync(LinkMessage question, LinkPeer? from = null, CancellationToken cancellation = default) =>
        Start(question, from, cancellation).ReplyAsync();

    /// <summary>Executes one attempt of a call that has started a transaction on this node. The call is counted already.</summary>
    internal ValueTask<GrainReply> CallInTransactionAsync(CallGrain request)
    {
        var attempt = new CallAttempt(router, new LinkMessage { GrainRequest = request, TimeLeftMs = request.Call.PatienceMs }, from: null);
        attempt.Start(calls: null);
        return attempt.ReplyAsync();
    }

    ValueTask<LinkMessage> RespondAsync(LinkPeer from, LinkMessage question) => question switch
    {
        { GrainRequest.Call: null } =>
            new(new LinkMessage { GrainReply = Fail(Failures.NotExecuted(ErrorCode.InvalidArgument, "the request has no call")) }),
        { Unverified: not null } => ConfirmAsync(question),
        _ => Start(question, from, CancellationToken.None).ResponseAsync(),
    };

    /// <summary>Confirms a reply whose caller could not. It stands if no later leader had been elected when the call was made.</summary>
    async ValueTask<LinkMessage> ConfirmAsync(LinkMessage question)
    {
        var (identity, condition) = (question.GrainRequest.Identity, question.Unverified);
        var admission = _dispatcher.Admit(RequestTarget.OfKey(identity));
        if (admission.IsRejected) return new LinkMessage { GrainReply = Fail(admission.Failure) };

        var (replica, deadline) = (admission.Replica, _dispatcher.Deadline(RequestDispatcher.TimeLeft(question)));
        var (_, failure) = await replica.ReadSharedAsync(identity, static _ => true, continuesInline: false, deadline);
        var stands = failure is null && replica.Group.Id.Value == condition.Group && replica.Leads(replica.EpochGeneration, condition.Term);
        return new LinkMessage { GrainReply = stands ? new() : Fail(failure ?? node.State.NotLeader(admission.Partition)), IsConfirmation = stands };
    }

    CallAttempt Start(LinkMessage question, LinkPeer? from, CancellationToken cancellation)
    {
        var attempt = new CallAttempt(router, question, from);
        var request = attempt.Request;
        router.Log.Arrived(request, from);
        if (Check(request, from) is { } rejection) return Finish(attempt, Fail(rejection));

        request.Kind = mover.HostedKind(request.Kind, request.Call);
        var isReplicated = finder.IsReplicated(request.Kind);
        if (request.Call.Transaction is { } transaction && ExecuteWithoutGrain(request, transaction, isReplicated) is { } reply)
            return Finish(attempt, reply);

        if (request.Call.IsCancellation())
        {
            Transactions.Methods.Cancel(request);
            // A plain actor would get the cancellation as a message.
            if (!isReplicated) return Finish(attempt, new GrainReply());
        }

        if (!isReplicated || request.Call.IsCancellation())
        {
            attempt.Start(calls: null, CancellationToken.None);
            return attempt;
        }

        // An in-memory grain keeps its own records, which end with its data.
        if (request.Call is { Nested: { } nested, Session: { } session, Transaction: null } && !hosts.IsInMemory(request.Kind))
        {
            var replica = _dispatcher.ReplicaOf(RequestTarget.OfKey(request.Identity));
            records.Attach(replica, session, nested);
            if (replica is not null && NestedReplies.Find(replica.Nested, nested) is { } first) return Finish(attempt, first);

            attempt.Records = replica?.Nested;
        }

        if (from is not null && IsRetryUnderOverload(request)) Shorten(attempt);
        attempt.Start(CallsOf(request.Kind), cancellation);
        return attempt;
    }

    static CallAttempt Finish(CallAttempt attempt, GrainReply reply)
    {
        attempt.Finish(reply);
        return attempt;
    }

    /// <summary>Removes the claims that a caller may not make, and returns why the call is rejected, or null.</summary>
    Failure? Check(CallGrain request, LinkPeer? from)
    {
        var call = request.Call;
        call.KeyedRun = null;

        // Only the local reminder clock sends ticks.
        if (from is not null) call.Tick = null;
        if (from is { IsNode: false })
        {
            if (call.Session is { } session && RequestValidation.CheckCaller(session) is { } invalid) return invalid;

            call.Restored = null;
        }

        if (from is { IsApplication: true })
        {
            // Only the leader of an outbox delivers messages.
            call.UsesNumber = false;
            call.Followers.Clear();
        }
        else if (from is { IsNode: false })
        {
            // Only grains have a call chain and a caller identity.
            call.Chain.Clear();
            call.Caller = null;
            call.Transaction = null;
            call.Nested = null;
            call.LateCalls = Google.Protobuf.ByteString.Empty;
        }

        // Without a round, the node could not distinguish the client's own attempts from a new call with the same key.
        return from is { IsNode: false } && call is { Session.IdempotencyKey.Length: > 0, Round: 0 }
            ? OldClients.Rejection("the number that identifies the attempts of a call with an idempotency key")
            : null;
    }

    /// <summary>Returns the reply to a message of a transaction that no activation can take, or null.</summary>
    GrainReply? ExecuteWithoutGrain(CallGrain request, TransactionContext transaction, bool isReplicated)
    {
        if (!isReplicated)
            return Fail(Failures.NotExecuted(ErrorCode.UnknownKind, $"a transaction can call only replicated grains, not kind '{request.Kind}'"));
        if (!transaction.Abort || !hosts.OptionsOf(request.Kind).IsWorker) return null;
        Transactions.Abort(transaction.Attempt);
        return new GrainReply();
    }

    bool IsRetryUnderOverload(CallGrain request) =>
        request.Call is { IsOrdinary: true, IsRetryInSession: true }
        && !request.Call.IsCancellation()
        && (node.Scheduler.IsBehind()
            || directory.Find(request.Kind, request.Identity) is { HasLongQueue: true } or { AwaitsOverloaded: true });

    /// <summary>Ends an attempt before its caller does, so that the caller learns the cause. The call keeps its place for the next attempt.</summary>
    static void Shorten(CallAttempt attempt)
    {
        var leftMs = attempt.Call.PatienceMs > 0 ? Math.Min(attempt.TimeLeftMs, attempt.Call.PatienceMs) : attempt.TimeLeftMs;
        attempt.TimeLeftMs = leftMs - (leftMs / 4);
        attempt.IsOverloaded = true;
    }

    KindCalls CallsOf(string kind) => _calls.GetOrAdd(kind, createCalls);

    async ValueTask<Located> LocateAsync(LinkMessage question)
    {
        try
        {
            var host = PID.FromAddress(system.Address, WellKnownNames.HostActor);
            return await system.Root.RequestAsync<Located>(host, question.Locate, _dispatcher.Deadline(RequestDispatcher.TimeLeft(question)));
        }
        catch (Exception e) when (e is DeadLetterException or TimeoutException or OperationCanceledException)
        {
            var message = $"the actor '{WellKnownNames.HostActor}' at {system.Address} did not respond";
            return new Located { Failure = Failures.NotExecuted(ErrorCode.NodeStopping, message) };
        }
    }

    /// <summary>Executes a call of a stateless worker that is made on this node. The token is its only deadline.</summary>
    internal async ValueTask<GrainReply> CallWorkerAsync(CallGrain request, CancellationToken ct)
    {
        var scope = CallScope.Leave();
        scope?.BeginRequest();
        if (scope?.Hold is { } hold && await hold.PassAsync().ConfigureAwait(false) is { } held)
        {
            scope.EndRequest(mayHaveWritten: false);
            return Fail(held);
        }

        request.Call.PatienceMs = (uint)CallTimeouts.Longest.TotalMilliseconds;
        var answer = CallAsync(new LinkMessage { GrainRequest = request }, cancellation: ct).AsTask();
        await ((Task)answer).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var reply = answer.IsCompletedSuccessfully ? await answer : null;
        // The handler shares the token, so its reaction to a cancellation can arrive before the cancellation itself.
        if (reply is null || (reply.Failure is not null && ct.IsCancellationRequested))
            reply = Fail(Failures.Unknown(ErrorCode.DeadlineExceeded, $"a worker of kind '{request.Kind}' did not reply before the deadline"));
        scope?.EndRequest(reply.Failure is { } failure ? failure.Outcome != OutcomeKind.NotExecuted : !reply.WroteNothing);
        return reply;
    }

    /// <summary>Disposes the stateless workers.</summary>
    public ValueTask DisposeAsync() => Workers.DisposeAsync();

    static GrainReply Fail(Failure failure) => new() { Failure = failure };
}
