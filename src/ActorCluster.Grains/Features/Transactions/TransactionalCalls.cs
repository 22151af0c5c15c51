using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Transactions;

/// <summary>Runs the calls that start a transaction, on the leader of the called identity's partition. This class is thread-safe.</summary>
sealed class TransactionalCalls(NodeTransactions node, GrainService grains)
{
    const int MaxKnownMethods = 64;

    /// <summary>A prediction creates the transaction's ID before the method runs, so a much longer method would outlive that ID.</summary>
    static readonly TimeSpan LongestPredicted = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<(string Kind, string Identity, CallKey Call), Running> _running = new();

    /// <summary>The methods of this node's build whose activations have asked for a transaction. A lost update only costs another probe.</summary>
    volatile (string Kind, string Method, CallPattern Calls)[] _known = [];

    /// <summary>Returns whether a call is known to start a transaction. During a deployment, only the activation's build decides.</summary>
    public bool StartsOne(CallGrain request) =>
        request.Call.Transaction is null && PatternOf(request) is not null && !node.Shared.Hosts.Catalog.IsMixed;

    /// <summary>Runs a call until it commits or fails, or attaches a retry to its original.</summary>
    /// <param name="request">The call.</param>
    /// <param name="isRemote">Whether the reply goes to a link instead of application code.</param>
    public async ValueTask<GrainReply> RunAsync(CallGrain request, bool isRemote = false)
    {
        var call = request.Call;
        // A simulation predicts from a single run, so that its short scenarios see right and wrong predictions.
        if (_known.Length < MaxKnownMethods && !node.Shared.Hosts.Catalog.IsMixed && !StartsOne(request))
            _known = [.. _known, (request.Kind, call.MessageType, new(node.IsSimulated ? 1 : TransactionLimits.Repetitions))];
        var running = new Running(request, new CommitAnchor(request.Identity, call.Session, GrainTurns.HashOf(request.Kind, request.Identity, call)));
        if (call.Session is null) return await RetryAsync(running, isRemote).ConfigureAwait(false);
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

    /// <summary>Aborts the transaction of a call that its caller has canceled, unless it is committing.</summary>
    public void Cancel(CallGrain cancellation)
    {
        if (cancellation.Call.Session is null || !_running.TryGetValue(KeyOf(cancellation), out var running)) return;
        if (cancellation.Call.OnlyReads != running.Request.Call.OnlyReads) return;
        running.IsCanceled = true;
        node.Attempts.Abort(running.Attempt);
    }

    CallPattern? PatternOf(CallGrain request)
    {
        foreach (var (kind, method, calls) in _known)
            if (method == request.Call.MessageType && kind == request.Kind) return calls;
        return null;
    }

    async ValueTask<GrainReply> RetryAsync(Running running, bool isRemote)
    {
        var (shared, call) = (node.Shared, running.Request.Call);
        var (began, expiresMs) = (shared.Time.GetTimestamp(), node.ExpiryOf(call));
        var (attempts, last, pattern) = (0, default(Failure), PatternOf(running.Request));
        while (shared.NowMs < expiresMs && !running.IsCanceled)
        {
            var home = node.Admit(running.Anchor.Key);
            if (home.IsRejected) return Fail(home.Failure);
            if (call.Repeated && await FindStoredAsync(running.Anchor).ConfigureAwait(false) is { } stored) return stored;
            var context = node.NewAttempt(shared.Time.GetElapsedTime(began), isRetry: attempts > 0);
            context.LastCall = context.IsRetry ? 0 : pattern?.LastCall ?? 0;
            if (context.LastCall > 0)
                (context.PreparesFor, _) = await node.Homes.CreateAsync(home.Replica, home.Map.RangeOf(home.Partition)).ConfigureAwait(false);
            var reply = await CallAsync(running, context, expiresMs).ConfigureAwait(false);
            var report = ReportOf(ref reply, context, expiresMs);
            if (report.FirstFailure is null) pattern?.Record(shared.Time.GetElapsedTime(began) < LongestPredicted ? report.LastCall : 0);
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
            await Task.Delay(TransactionFailures.PauseAfter(++attempts, node.Caller.DrawNumber()), shared.Time).ConfigureAwait(false);
        }

        return await FindStoredAsync(running.Anchor).ConfigureAwait(false) ?? Fail(TransactionFailures.TimedOut(attempts, last));
    }

    ValueTask<GrainReply> CallAsync(Running running, TransactionContext context, long expiresMs)
    {
        (running.Attempt, context.HoldsNothing) = (context.Attempt, true);
        var request = running.Request.Clone();
        (request.Call.Transaction, request.Call.PatienceMs) = (context, (uint)Math.Max(1, expiresMs - node.Shared.NowMs));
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

    static (string, string, CallKey) KeyOf(CallGrain request) =>
        (request.Kind, request.Identity, new(request.Call.Session.SessionId, request.Call.Session.Sequence, null, request.Call.Session.Principal));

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
