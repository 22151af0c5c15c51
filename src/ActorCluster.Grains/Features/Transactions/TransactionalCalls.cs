using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>Runs the calls that start a transaction, on the leader of the called identity's partition. This class is thread-safe.</summary>
sealed class TransactionalCalls(NodeTransactions node, GrainKinds kinds, KindHosts hosts, GrainService grains) : ITransactionalCalls
{
    readonly ConcurrentDictionary<(string Kind, string Identity, CallKey? Call), Running> _running = new();

    public bool StartsOne(CallGrain request)
    {
        if (request.Call.Transaction is not null) return false;
        if (!hosts.Catalog.IsMixed) return TraitsOf(request)?.Transaction is TransactionOption.Create or TransactionOption.CreateOrJoin;
        var startsOne = false;
        foreach (var method in MethodsOf(request))
        {
            if (method?.StartsTransaction != true) return false;
            startsOne = true;
        }

        // A member that has not advertised its build may have another version of the method.
        return startsOne && hosts.Catalog.Pending.Count == 0;
    }

    public async ValueTask<GrainReply> RunAsync(CallGrain request, bool isRemote = false)
    {
        var call = request.Call;
        if (call.Session is { Nested: { } nested } session) session.Nested = new NestedRequest(nested) { WritesFurther = true };
        var hash = RequestReader.HashOf(request.Kind, request.Identity, call);
        var subject = ErasureRules.SubjectOf(request.Kind, request.Identity);
        var running = new Running(request, new CommitAnchor(request.Identity, call.Session, hash) { Subject = subject });
        if (CallKey.Of(call) is null) return await RetryAsync(running, isRemote).ConfigureAwait(false);
        var key = KeyOf(request);
        var original = _running.GetOrAdd(key, running);
        if (original != running && original.Anchor.Hash == running.Anchor.Hash)
        {
            var joined = await original.Reply.Task.JoinAsync().ConfigureAwait(false);
            await node.YieldAsync();
            return joined;
        }
        GrainReply? reply = null;
        try
        {
            reply = await RetryAsync(running, isRemote).ConfigureAwait(false);
            reply.ForAllAttempts = reply.Failure is not null && !call.Repeated;
            return reply;
        }
        finally
        {
            _running.TryRemove(new(key, running));
            running.Reply.CompleteWithoutContext(reply ?? Fail(Failures.Unknown(ErrorCode.Internal, "the transaction threw an exception")));
        }
    }

    public void Cancel(CallGrain cancellation)
    {
        if (cancellation.Call.Session is null || !_running.TryGetValue(KeyOf(cancellation), out var running)) return;
        if (cancellation.Call.OnlyReads != running.Request.Call.OnlyReads) return;
        running.IsCanceled = true;
        node.Attempts.Abort(running.Attempt);
    }

    MethodTraits? TraitsOf(CallGrain request) =>
        kinds.Find(request.Kind) is { HasTransactions: true } kind ? kind.Prototype.Find(request.Call)?.Traits : null;

    /// <summary>Returns the method of a call in each build that has its kind, or null where a build lacks the method.</summary>
    IEnumerable<MethodManifest?> MethodsOf(CallGrain request) =>
        hosts.Catalog.Builds.Select(build => build.Find(request.Kind)).OfType<KindCode>().Select(code => code.Find(request.Call.MessageType));

    TimeSpan? DeclaredTimeoutOf(CallGrain request)
    {
        if (TraitsOf(request) is { } traits) return traits.Timeout;
        return MethodsOf(request).Max(method => method?.TimeoutMs) is > 0 and var ms ? TimeSpan.FromMilliseconds((long)ms) : null;
    }

    long ExpiryOf(CallGrain request)
    {
        var isBackground = CallOrigins.Of(request.Call).IsBackground();
        var timeout = DeclaredTimeoutOf(request) ?? (isBackground ? node.Context.Options.BackgroundTimeout : null);
        if (timeout > CallTimeouts.Longest) timeout = CallTimeouts.Longest;
        return timeout is { } limit ? node.Context.NowMs + (long)limit.TotalMilliseconds : node.ExpiryOf(request.Call);
    }

    async ValueTask<GrainReply> RetryAsync(Running running, bool isRemote)
    {
        var (local, call) = (node.Context, running.Request.Call);
        var began = local.Time.GetTimestamp();
        var expiresMs = ExpiryOf(running.Request);
        var attempts = 0;
        Failure? last = null;
        while (local.NowMs < expiresMs && !running.IsCanceled)
        {
            var home = node.Admit(running.Anchor.Key);
            if (home.IsRejected) return Fail(home.Failure);
            if (call.Repeated && await FindStoredAsync(running.Anchor).ConfigureAwait(false) is { } stored) return stored;
            var context = node.NewAttempt(local.Time.GetElapsedTime(began), isRetry: attempts > 0);
            var reply = await CallAsync(running, context, expiresMs).ConfigureAwait(false);
            var report = ReportOf(ref reply, context, expiresMs);
            var commit = new AttemptCommit(node, context.Attempt, report, running.Anchor)
            {
                HasReservations = context.IsRetry,
                ContinuesInline = isRemote,
            };
            var result = new StoredGrainReply { ReplyType = reply.MessageType, Reply = reply.Message };
            var end = await commit.RunAsync(result.Serialize()).ConfigureAwait(false);
            if (end.Failure is not null && (reply.Failure is null || report.Health == AttemptHealth.Invalid)) reply = Fail(end.Failure);
            if (end.Stored is not null) return CallResponse.Of(end.Stored).Reply;
            if (end.IsInDoubt) return Fail(end.Failure!);
            // A call that has committed before may fail on the later state, or find nothing to write.
            if (!end.Retries) return await FindStoredAsync(running.Anchor).ConfigureAwait(false) ?? reply;
            last = end.Failure;
            await Task.Delay(TransactionFailures.PauseAfter(++attempts, node.Caller.DrawNumber()), local.Time).ConfigureAwait(false);
        }

        return await FindStoredAsync(running.Anchor).ConfigureAwait(false) ?? Fail(TransactionFailures.TimedOut(attempts, last));
    }

    ValueTask<GrainReply> CallAsync(Running running, TransactionContext context, long expiresMs)
    {
        (running.Attempt, context.HoldsNothing) = (context.Attempt, true);
        var request = running.Request.Clone();
        (request.Call.Transaction, request.Call.PatienceMs) = (context, (uint)Math.Max(1, expiresMs - node.Context.NowMs));
        return grains.CallInTransactionAsync(request);
    }

    /// <summary>Separates the report of an attempt from the reply that its caller sees.</summary>
    TransactionReport ReportOf(ref GrainReply reply, TransactionContext context, long expiresMs)
    {
        if (reply.Transaction is { FirstFailure: null } sound && !node.Attempts.IsAborted(context.Attempt))
        {
            reply = new GrainReply { MessageType = reply.MessageType, Message = reply.Message };
            return sound;
        }

        var scope = new TransactionScope(node, context, expiresMs);
        reply = scope.Add(reply);
        return scope.Close();
    }

    /// <returns>The request's stored reply, a failure, or null if it has not been executed.</returns>
    async ValueTask<GrainReply?> FindStoredAsync(CommitAnchor anchor)
    {
        if (anchor.Session is null) return null;
        var admission = node.Admit(anchor.Key);
        if (admission.IsRejected) return Fail(admission.Failure);
        var (stored, failure) = await admission.Replica.ReadAsync(anchor.Key, machine => machine.Look(anchor.Session, anchor.Hash), node.StepDeadline)
            .ConfigureAwait(false);
        return failure is not null ? Fail(failure) : stored is null ? null : CallResponse.Of(stored).Reply;
    }

    static (string, string, CallKey?) KeyOf(CallGrain request) => (request.Kind, request.Identity, CallKey.Of(request.Call));

    static GrainReply Fail(Failure failure) => new() { Failure = failure };

    sealed class Running(CallGrain request, CommitAnchor anchor)
    {
        public CallGrain Request => request;

        public CommitAnchor Anchor => anchor;

        public TaskCompletionSource<GrainReply> Reply { get; } = new();

        public ulong Attempt { get; set; }

        public bool IsCanceled { get; set; }
    }
}
