using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Deployments;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Proto.Cluster;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Serves requests to this node's grains, one attempt at a time: it finds or creates the activation and passes the call to it. A non-leader replies
/// with the leader's address. This class is thread-safe.
/// </summary>
sealed class GrainService(ActorSystem system, GrainHost.Shared shared, ReplicatedIdentityLookup lookup) : IAsyncDisposable
{
    readonly RequestDispatcher _dispatcher = new(shared.State, shared.Deadlines);
    readonly GrainFinder _finder = new(system, shared);
    readonly GrainMover _mover = new(system, shared);
    readonly PartitionRecords _records = new(shared);
    readonly RemoteWorkers _remoteWorkers = new(shared);
    readonly ConcurrentDictionary<string, Lazy<PID>> _workers = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<string, KindCalls> _calls = new(StringComparer.Ordinal);

    static readonly GrainReply Unanswered = Fail(Failures.Unknown(ErrorCode.Internal, "the call threw an exception"));

    public void Serve(LinkHandlers handlers)
    {
        // Proto.Actor notifies only the sender of a message that a stopped actor did not handle.
        system.EventStream.Subscribe<DeadLetterEvent>(letter =>
        {
            (letter.Message as CheckedCall)?.Reply?.CompleteWithoutContext(Gone(letter.Pid));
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
    internal ValueTask<GrainReply> CallAsync(LinkMessage question, LinkPeer? from = null, CancellationToken cancellation = default)
    {
        var call = question.GrainRequest.Call;
        var reply = StartAsync(question, from, cancellation, out var records);
        return records is null ? reply : CompleteAsync(records, call, reply);

        static async ValueTask<GrainReply> CompleteAsync(NestedRecords records, GrainCall call, ValueTask<GrainReply> reply) =>
            NestedReplies.Complete(records, call.Nested, await reply);
    }

    /// <summary>Does what <see cref="CallAsync"/> does for a request on a link, without a second method that suspends.</summary>
    async ValueTask<LinkMessage> RespondAsync(LinkPeer from, LinkMessage question)
    {
        var call = question.GrainRequest.Call;
        var reply = await StartAsync(question, from, CancellationToken.None, out var records);
        if (records is not null) reply = NestedReplies.Complete(records, call.Nested, reply);
        return new LinkMessage { GrainReply = reply };
    }

    /// <summary>Starts an attempt. If it sets <paramref name="records"/>, the reply must pass <see cref="NestedReplies.Complete"/>.</summary>
    ValueTask<GrainReply> StartAsync(LinkMessage question, LinkPeer? from, CancellationToken cancellation, out NestedRecords? records)
    {
        records = null;
        var request = question.GrainRequest;
        if (from is not null && request.Call is { } call)
        {
            // Only grains have a call chain and a caller identity, and only the local reminder clock sends ticks.
            call.Tick = null;
            if (!from.IsNode)
            {
                if (call.Session is { } session && RequestValidation.CheckCaller(session) is { } invalid) return ValueTask.FromResult(Fail(invalid));
                call.Chain.Clear();
                call.Caller = null;
                call.Transaction = null;
                call.Nested = null;
                call.Restored = null;
            }
        }

        // This check precedes admission, because stateless workers belong to no partition.
        if (request.Call?.Session is { IdempotencyKey.Length: > 0 }
            && _dispatcher.CheckLevel(Capabilities.Tables, "idempotency keys of grain calls") is { } unsupported)
            return ValueTask.FromResult(Fail(unsupported));

        request.Kind = _mover.HostedKind(request.Kind, request.Call);
        var isReplicated = _finder.IsReplicated(request.Kind);
        if (request.Call?.Transaction is { } transaction && ExecuteWithoutGrain(request, transaction, isReplicated) is { } reply) return new(reply);
        if (request.Call?.IsCancellation() == true)
        {
            shared.Transactions.Methods.Cancel(request);
            // A plain actor would get the cancellation as a message.
            return isReplicated ? ExecuteAsync(question, from, calls: null, default) : ValueTask.FromResult(new GrainReply());
        }

        if (!isReplicated) return ExecuteAsync(question, from, calls: null, cancellation);
        if (_records.Covers(request))
        {
            var applied = _records.Of(request);
            if (_records.Begin(applied, request.Call!) is { } first) return new(first);
            records = applied;
        }

        if (from is not null && IsRetryUnderOverload(request)) return ExecuteOverloadedAsync(question, from);
        return ExecuteAsync(question, from, CallsOf(request.Kind), cancellation);
    }

    /// <summary>Executes one attempt of a call that has started a transaction on this node. The call is counted already.</summary>
    internal ValueTask<GrainReply> CallInTransactionAsync(CallGrain request) =>
        ExecuteAsync(new LinkMessage { GrainRequest = request, TimeLeftMs = request.Call.PatienceMs }, from: null, calls: null, default);

    /// <summary>Returns the reply to a message of a transaction that no activation can take, or null.</summary>
    GrainReply? ExecuteWithoutGrain(CallGrain request, TransactionContext transaction, bool isReplicated)
    {
        if (!isReplicated)
            return Fail(Failures.NotExecuted(ErrorCode.UnknownKind, $"a transaction can call only replicated grains, not kind '{request.Kind}'"));
        if (!transaction.Abort || shared.Hosts.OptionsOf(request.Kind).Workers == 0) return null;
        shared.Transactions.Abort(transaction.Attempt);
        return new GrainReply();
    }

    bool IsRetryUnderOverload(CallGrain request) =>
        request.Call is { Repeated: true, UsesNumber: false, Transaction: null, Session: not null }
        && !request.Call.IsCancellation()
        && (shared.Execution.Scheduler.IsBehind()
            || shared.Active.Find(request.Kind, request.Identity) is { HasLongQueue: true } or { AwaitsOverloaded: true });

    /// <summary>Ends an attempt before its caller does, so that the caller learns the cause. The call keeps its place for the next attempt.</summary>
    async ValueTask<GrainReply> ExecuteOverloadedAsync(LinkMessage question, LinkPeer from)
    {
        var request = question.GrainRequest;
        var leftMs = request.Call.PatienceMs > 0 ? Math.Min(question.TimeLeftMs, request.Call.PatienceMs) : question.TimeLeftMs;
        var shorter = new LinkMessage { GrainRequest = request, TimeLeftMs = leftMs - (leftMs / 4) };
        var reply = await ExecuteAsync(shorter, from, CallsOf(request.Kind), CancellationToken.None);
        if (reply.Failure is not { Code: ErrorCode.DeadlineExceeded } late) return reply;
        return new GrainReply(reply) { Failure = new Failure(late) { Cause = ErrorCode.Overloaded, Message = $"{late.Message}; it is overloaded" } };
    }

    KindCalls CallsOf(string kind) =>
        _calls.GetOrAdd(kind, static (kind, shared) => new KindCalls(kind, shared.Hosts.OptionsOf(kind).MaxCalls, shared), shared);

    /// <summary>Passes a call to its activation or to a worker. This is one method, because each one that suspends costs an allocation.</summary>
    async ValueTask<GrainReply> ExecuteAsync(
        LinkMessage question, LinkPeer? from, KindCalls? calls, CancellationToken cancellation, bool mayMove = true)
    {
        var request = question.GrainRequest;
        if (calls?.Begin(request.Call) is { } refused) return Fail(refused);
        var began = shared.Time.GetTimestamp();
        var reply = Unanswered;
        try
        {
            request.Call.TimeLeftMs = question.TimeLeftMs;
            if (shared.Hosts.OptionsOf(request.Kind).Workers > 0)
            {
                if (from is not null && request.Call.Session?.IdempotencyKey.Length is not > 0 && shared.Transactions.Methods.StartsOne(request))
                    return reply = await shared.Transactions.Methods.RunAsync(request);
                var local = HasWorkers(request.Kind) ? await CallPoolAsync(request, cancellation).ConfigureAwait(false) : null;
                // Outside a transaction, a caller on this node sends the call to a partition if the local workers lack its method.
                if (from is null && local is not null && request.Call.Transaction is null) return reply = local;
                reply = await _remoteWorkers.CompleteAsync(request, local);
                if (reply.Failure is { NeedsTransaction: true }) reply = await shared.Transactions.Methods.RunAsync(request);
                return reply;
            }

            // The memory budget is checked at commit, because only the turn's result shows whether the call writes.
            var admission = _dispatcher.Admit(RequestTarget.OfKey(request.Identity));
            if (admission.IsRejected) return reply = Fail(admission.Failure);
            if (calls is not null && CheckSession(admission.Replica, request) is { } expired) return reply = Fail(expired);

            // The continuation of a caller in this process is application code, which must not run in a mailbox.
            var isRemote = from is not null && from.Address != system.Address;

            // A handler may run for longer than the request timeout, so only the caller's deadline applies.
            var deadline = _dispatcher.Deadline(RequestDispatcher.TimeLeft(question));
            ulong? confirmed = null;
            if (calls is { ConfirmsFirst: true })
            {
                (confirmed, var unconfirmed) = await ReadVersionAsync(admission.Replica, request, isRemote, deadline);
                if (unconfirmed is not null) return reply = Fail(unconfirmed);
                // The confirmation may belong to a later term, in which the activations of this one have ended.
                admission = _dispatcher.Admit(RequestTarget.OfKey(request.Identity));
                if (admission.IsRejected) return reply = Fail(admission.Failure);
            }

            var activation = shared.Active.Find(request.Kind, request.Identity, admission.Term);
            var isReplicated = activation is not null || _finder.IsReplicated(request.Kind);
            if (activation is null)
            {
                _mover.PrepareActivation(request);
                (activation, var failure) = await FindAsync(request, from?.Address ?? "", isReplicated, admission.Term, deadline);
                if (mayMove && GrainMover.MayHelp(failure)) return reply = await MoveAsync(question, from, Fail(failure!), null, deadline);
                if (activation is null) return reply = Fail(failure ?? shared.State.NotLeader(admission.Partition));
            }

            if (shared.Transactions.Methods.StartsOne(request)) return reply = await shared.Transactions.Methods.RunAsync(request, isRemote);
            var timeout = default(CancellationTokenRegistration);
            reply = await (isReplicated
                ? AskDirectlyAsync(activation, request.Call, confirmed, deadline, out timeout)
                : AskAsync(system, activation, request.Call, deadline));
            timeout.Unregister();
            if (!isRemote && request.Call.Transaction is null) await shared.Execution.Scheduler.YieldAsync();
            if (mayMove && GrainMover.LacksCode(reply.Failure)) return reply = await MoveAsync(question, from, reply, activation, deadline);
            if (reply.Failure?.Code is ErrorCode.NotLeader or ErrorCode.StaleEpoch or ErrorCode.NodeStopping) await ForgetAsync(request, activation);
            if (reply.Failure is { NeedsTransaction: true }) reply = await shared.Transactions.Methods.RunAsync(request);
            return reply;
        }
        finally
        {
            calls?.End(request, began, reply);
        }
    }

    /// <summary>
    /// The commit would find an expired session only after the handler has run. A retry is looked up in the log anyway, and an in-memory grain
    /// continues without its session.
    /// </summary>
    Failure? CheckSession(PartitionReplica replica, CallGrain request)
    {
        if (request.Call is not { Repeated: false, UsesNumber: false, Transaction: null, Session: { } session }) return null;
        return replica.CheckSession(session.SessionId) is { } expired && !shared.Hosts.IsInMemory(request.Kind) ? expired : null;
    }

    static ValueTask<(ulong Version, Failure? Failure)> ReadVersionAsync(
        PartitionReplica replica, CallGrain request, bool continuesInline, CancellationToken deadline) => replica.ReadSharedAsync(
            request.Identity, m => m.Part<GrainStatePart>().Find(request.Kind, request.Identity).ConfirmedVersion, continuesInline, deadline);

    /// <summary>Executes a rejected call again after its grain has moved to a node that has the code, if such a node exists.</summary>
    async ValueTask<GrainReply> MoveAsync(LinkMessage question, LinkPeer? from, GrainReply rejection, PID? activation, CancellationToken deadline)
    {
        var request = question.GrainRequest;
        request.Kind = _mover.HostedKind(request.Kind, request.Call); // An advertisement may have arrived since the rejection.
        if (await _mover.MoveAsync(request, rejection.Failure, activation, deadline) is { } failure)
            return ReferenceEquals(failure, rejection.Failure) ? rejection : Fail(failure);
        var reply = await ExecuteAsync(question, from, calls: null, CancellationToken.None, mayMove: false);
        return GrainMover.LacksCode(reply.Failure) ? Fail(GrainMover.StillMoving(request)) : reply;
    }

    /// <summary>Executes one attempt of a call on this node's stateless workers.</summary>
    internal async ValueTask<GrainReply> CallPoolAsync(CallGrain request, CancellationToken cancellation)
    {
        CallScope.Leave();
        var call = new WorkerPool.Call(request.Identity, request.Call, cancellation);
        system.Root.Send(_workers.GetOrAdd(request.Kind, static (kind, self) => new(() => self.SpawnPool(kind)), this).Value, call);
        var reply = await call.Reply.Task.ConfigureAwait(false);
        await shared.Execution.Scheduler.YieldAsync();
        return reply;
    }

    PID SpawnPool(string kind)
    {
        var name = $"workers${kind}";
        return system.Root.SpawnNamed(Props.FromProducer(() => new WorkerPool(kind, shared)).FailingTheNode(system, name), name);
    }

    /// <summary>Has the host find or create a local activation. Without a failure, a missing result means that this node is not the leader.</summary>
    async ValueTask<(PID? Activation, Failure? Failure)> FindAsync(
        CallGrain request, string caller, bool isReplicated, ulong term, CancellationToken deadline)
    {
        var (activation, failure) = await lookup.FindAsync(ClusterIdentity.Create(request.Identity, request.Kind), caller, !isReplicated, deadline);
        if (activation is null || (activation.Address == system.Address && !IsOfEarlierTerm(activation, term))) return (activation, failure);
        // The activation belongs to an earlier leader, possibly this node, and may reply late or never. The next attempt looks it up again.
        await ForgetAsync(request, activation);
        return default;
    }

    Task ForgetAsync(CallGrain request, PID activation)
    {
        shared.Active.Remove(request.Kind, request.Identity, activation);
        return lookup.RemovePidAsync(ClusterIdentity.Create(request.Identity, request.Kind), activation, CancellationToken.None);
    }

    /// <summary>Sends a call to a local activation, whose mailbox then hands the reply to the link without a further thread switch.</summary>
    ValueTask<GrainReply> AskDirectlyAsync(
        PID activation, GrainCall call, ulong? confirmed, CancellationToken deadline, out CancellationTokenRegistration timeout)
    {
        var reply = new TaskCompletionSource<GrainReply>(activation);
        timeout = deadline.UnsafeRegister(
            static state =>
            {
                var reply = (TaskCompletionSource<GrainReply>)state!;
                reply.CompleteWithoutContext(Late((PID)reply.Task.AsyncState!));
            },
            reply);
        system.Root.Send(activation, new CheckedCall(call, confirmed) { Reply = reply });
        return new(reply.Task);
    }

    static bool IsOfEarlierTerm(PID activation, ulong term) =>
        Epoch.TryParse(activation.Id.AsSpan(activation.Id.LastIndexOf('@') + 1), out var epoch) && epoch.Term < term;

    /// <summary>Sends a call to a local activation and returns its reply.</summary>
    internal static async ValueTask<GrainReply> AskAsync(ActorSystem system, PID activation, object call, CancellationToken deadline)
    {
        try
        {
            return await system.Root.RequestAsync<GrainReply>(activation, call, deadline);
        }
        catch (DeadLetterException)
        {
            return Gone(activation);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            return Late(activation);
        }
    }

    async ValueTask<Located> LocateAsync(LinkMessage question)
    {
        try
        {
            var host = PID.FromAddress(system.Address, GrainHost.ActorName);
            return await system.Root.RequestAsync<Located>(host, question.Locate, _dispatcher.Deadline(RequestDispatcher.TimeLeft(question)));
        }
        catch (Exception e) when (e is DeadLetterException or TimeoutException or OperationCanceledException)
        {
            var message = $"the actor '{GrainHost.ActorName}' at {system.Address} did not respond";
            return new Located { Failure = Failures.NotExecuted(ErrorCode.NodeStopping, message) };
        }
    }

    /// <summary>Returns whether a kind has stateless workers, whose calls run on the calling node.</summary>
    internal bool HasWorkers(string kind) => shared.Kinds.OptionsOf(kind).Workers > 0;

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
    public async ValueTask DisposeAsync()
    {
        foreach (var workers in _workers.Values) await system.Root.StopAsync(workers.Value);
    }

    static GrainReply Gone(PID activation) => Fail(Failures.NotExecuted(ErrorCode.StaleEpoch, $"activation {activation.Id} has been deactivated"));

    static GrainReply Late(PID activation) =>
        Fail(Failures.Unknown(ErrorCode.DeadlineExceeded, $"activation {activation.Id} did not reply before the deadline"));

    static GrainReply Fail(Failure failure) => new() { Failure = failure };
}
