using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Transactions;

/// <summary>Runs the calls that start a transaction, on the leader of the called identity's partition. This class is thread-safe.</summary>
sealed class TransactionalCalls(NodeTransactions node, GrainService grains)
{
    readonly ConcurrentDictionary<(string Kind, string Identity, CallKey Call), Running> _running = new();

    /// <summary>Runs a call until it commits or fails, or attaches a retry to its original.</summary>
    public async ValueTask<GrainReply> RunAsync(CallGrain request)
    {
        var call = request.Call;
        var running = new Running(request, new CommitAnchor(request.Identity, call.Session, GrainTurns.HashOf(request.Kind, request.Identity, call)));
        if (call.Session is null) return await RetryAsync(running).ConfigureAwait(false);
        var key = KeyOf(request);
        var original = _running.GetOrAdd(key, running);
        if (original != running && original.Anchor.Hash == running.Anchor.Hash)
            return await original.Reply.Task.JoinAsync().ConfigureAwait(false);
        GrainReply? reply = null;
        try
        {
            reply = await RetryAsync(running).ConfigureAwait(false);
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

    async ValueTask<GrainReply> RetryAsync(Running running)
    {
        var (shared, call) = (node.Shared, running.Request.Call);
        var (began, expiresMs) = (shared.Time.GetTimestamp(), node.ExpiryOf(call));
        var (attempts, last) = (0, default(Failure));
        while (shared.NowMs < expiresMs && !running.IsCanceled)
        {
            if (node.Admit(running.Anchor.Key) is { IsRejected: true } admission) return Fail(admission.Failure);
            if (call.Repeated && await FindStoredAsync(running.Anchor).ConfigureAwait(false) is { } stored) return stored;
            var (reply, end) = await AttemptAsync(running, shared.Time.GetElapsedTime(began), expiresMs).ConfigureAwait(false);
            if (end.Stored is not null) return CallResponse.Of(end.Stored).Reply;
            if (end.IsInDoubt) return Fail(end.Failure!);
            // A call that has committed before may fail on the later state, or find nothing to write.
            if (!end.Retries) return await FindStoredAsync(running.Anchor).ConfigureAwait(false) ?? reply;
            last = end.Failure;
            await Task.Delay(TransactionFailures.PauseAfter(++attempts, node.Caller.DrawNumber()), shared.Time).ConfigureAwait(false);
        }

        return await FindStoredAsync(running.Anchor).ConfigureAwait(false) ?? Fail(TransactionFailures.TimedOut(attempts, last));
    }

    async ValueTask<(GrainReply Reply, AttemptEnd End)> AttemptAsync(Running running, TimeSpan age, long expiresMs)
    {
        var context = node.NewAttempt(age);
        (running.Attempt, context.HoldsNothing) = (context.Attempt, true);
        var request = running.Request.Clone();
        (request.Call.Transaction, request.Call.PatienceMs) = (context, (uint)Math.Max(1, expiresMs - node.Shared.NowMs));
        var scope = new TransactionScope(node, context, expiresMs);
        var reply = scope.Add(await grains.CallInTransactionAsync(request).ConfigureAwait(false));
        var report = scope.Close();
        var stored = new StoredGrainReply { ReplyType = reply.MessageType, Reply = reply.Message }.ToByteString();
        var end = await new AttemptCommit(node, context.Attempt, report, running.Anchor).RunAsync(stored).ConfigureAwait(false);
        return (end.Failure is not null && (reply.Failure is null || report.Health == AttemptHealth.Invalid) ? Fail(end.Failure) : reply, end);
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
