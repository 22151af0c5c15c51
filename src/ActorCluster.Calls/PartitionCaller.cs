using System.Collections.Concurrent;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>
/// Calls partitions, for nodes and clients alike: finds who leads, numbers what is to have its effect once, repeats within the deadline while that is safe, and says honestly how it
/// ended (guarantees G4 and G6). Bounded; safe to call from any thread.
/// </summary>
/// <param name="links">The way to the nodes.</param>
/// <param name="leaders">Who leads what.</param>
/// <param name="options">Limits and times.</param>
/// <param name="time">For pauses.</param>
/// <param name="chance">From 0 to below 1: callers that fail together must not come back together.</param>
public sealed class PartitionCaller(NodeLinks links, ILeaders leaders, CallOptions options, TimeProvider time, Func<double> chance)
{
    /// <summary>Attempts at once, one after another, because each answer named somebody else.</summary>
    const int MaxHints = 3;

    readonly ConcurrentDictionary<uint, PartitionSession> _sessions = new();
    int _inFlight;

    /// <summary>Calls under way.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>How long one node may take to answer, before another one is asked.</summary>
    public TimeSpan AttemptTimeout => options.AttemptTimeout;

    /// <summary>The clock by which calls are timed.</summary>
    public TimeProvider Time => time;

    /// <summary>Ends when a request that begins now must have ended, or when its caller says so. For what takes several calls.</summary>
    public CancellationTokenSource InTime(CancellationToken ct) => CancellationTokenSource.CreateLinkedTokenSource(ct, links.Deadlines.After(options.RequestTimeout));

    /// <summary>A number that most likely nobody else draws.</summary>
    public ulong DrawNumber() => ((ulong)(chance() * (1UL << 32)) << 32) | (ulong)(chance() * (1UL << 32));

    /// <summary>The process's links were closed: nobody can be asked any more.</summary>
    internal bool IsClosed => links.IsClosed;

    /// <summary>The partition that holds a key.</summary>
    public ValueTask<(uint Partition, Failure? Failure)> FindAsync(string key, CancellationToken ct) => leaders.FindAsync(key, ct);

    /// <inheritdoc cref="ILeaders.HasEnded"/>
    public bool HasEnded(uint partition) => leaders.HasEnded(partition);

    /// <inheritdoc cref="ILeaders.AllAsync"/>
    public ValueTask<(IReadOnlyList<PartitionRange> Partitions, Failure? Failure)> AllAsync(CancellationToken ct) => leaders.AllAsync(ct);

    /// <summary>Carries a request out.</summary>
    /// <param name="request">The request; already checked.</param>
    /// <param name="ct">The deadline. When it cannot be cancelled, <see cref="CallOptions.RequestTimeout"/> is the deadline.</param>
    /// <returns>The answer, or why there is none.</returns>
    public async ValueTask<(LinkMessage? Answer, Failure? Failure)> CallAsync(PartitionRequest request, CancellationToken ct)
    {
        if (!ct.CanBeCanceled)
        {
            ct = links.Deadlines.After(options.RequestTimeout);
            request = request with { Ends = time.GetTimestamp() + (long)(options.RequestTimeout.TotalSeconds * time.TimestampFrequency) };
        }

        if (Interlocked.Increment(ref _inFlight) > options.MaxInFlight)
        {
            Interlocked.Decrement(ref _inFlight);
            return (null, Failures.NotExecuted(ErrorCode.Overloaded, $"{options.MaxInFlight} requests are under way here; no more are taken"));
        }

        try
        {
            return await RunAsync(request, ct).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }

    /// <summary>Carries a request out, until <see cref="CallOptions.RequestTimeout"/> is over or <paramref name="ct"/> ends it earlier.</summary>
    public async ValueTask<(LinkMessage? Answer, Failure? Failure)> CallInTimeAsync(PartitionRequest request, CancellationToken ct)
    {
        if (!ct.CanBeCanceled) return await CallAsync(request, ct).ConfigureAwait(false);
        using var either = InTime(ct);
        return await CallAsync(request, either.Token).ConfigureAwait(false);
    }

    async ValueTask<(LinkMessage? Answer, Failure? Failure)> RunAsync(PartitionRequest request, CancellationToken ct)
    {
        try
        {
            var (partition, unknown) = request.Partition is { } named ? (named, null) : await leaders.FindAsync(request.Key, ct).ConfigureAwait(false);
            if (unknown is not null) return (null, unknown);
            if (request.Effect == Effect.Once) return await CallOnceAsync(request, partition, ct).ConfigureAwait(false);
            var (answer, failure, _) = await TryAsync(request, partition, null, default, ct).ConfigureAwait(false);
            return (answer, failure);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (null, Late(null, mayHaveHappened: false)); // nothing was sent: an attempt does not throw
        }
    }

    async ValueTask<(LinkMessage? Answer, Failure? Failure)> CallOnceAsync(PartitionRequest request, uint partition, CancellationToken ct)
    {
        while (true)
        {
            var session = _sessions.GetOrAdd(
                partition, static (at, caller) => new PartitionSession(caller.SessionSize, key => caller.OpenSessionAsync(key, at)), this);
            var (ticket, refused) = await session.BeginAsync(request.Key, ct).ConfigureAwait(false);
            if (refused is { Code: ErrorCode.WrongPartition } && request.Partition is null)
            {
                // Somebody's map is old: that ends soon.
                await PauseAsync(options.MinRetryPause, leaders.HearAsync(partition), ct).ConfigureAwait(false);
                (partition, refused) = await leaders.FindAsync(request.Key, ct).ConfigureAwait(false);
                if (refused is null) continue;
            }

            if (refused is not null) return (null, refused);
            try
            {
                var (answer, failure, mayHaveHappened) = await TryAsync(request, partition, session, ticket, ct).ConfigureAwait(false);
                if (failure?.Code != ErrorCode.SessionExpired) return (answer, failure);
                session.Expired(ticket.Session);

                // Refused, and never accepted before: under a new session it is still the first time. A split may have given the key to a partition that never knew this one.
                if (mayHaveHappened || ct.IsCancellationRequested) return (null, failure);
                if (request.Partition is null) (partition, failure) = await leaders.FindAsync(request.Key, ct).ConfigureAwait(false);
                else failure = null;
                if (failure is not null) return (null, failure);
            }
            finally
            {
                session.End(ticket);
            }
        }
    }

    int SessionSize => options.MaxInFlightPerSession;

    /// <summary>A part of the request that needs it, so it takes no place of its own.</summary>
    async Task<(ulong Id, Failure? Failure)> OpenSessionAsync(string key, uint partition)
    {
        var open = new KvRequest { OpenSession = new OpenSession { Owner = options.Owner, Label = options.Label } };
        if (key.Length == 0) open.Partition = partition;
        else open.SessionPartition = partition;
        var (answer, failure) = await RunAsync(PartitionRequest.Of(key, open) with { Partition = partition }, links.Deadlines.After(options.RequestTimeout)).ConfigureAwait(false);
        // Whatever became of the session, the request that needs it was not sent.
        return failure is null
            ? (answer!.KvReply.SessionId, null)
            : (0, Failures.NotExecuted(failure.Code, $"no session with partition {partition}: {failure.Message}"));
    }

    /// <summary>Attempts until there is an answer, or the deadline passes.</summary>
    /// <returns>The answer or the failure, and whether an attempt may have had its effect.</returns>
    async ValueTask<(LinkMessage? Answer, Failure? Failure, bool MayHaveHappened)> TryAsync(
        PartitionRequest request, uint partition, PartitionSession? session, SessionTicket ticket, CancellationToken ct)
    {
        var mayHaveHappened = false;
        var pause = options.MinRetryPause;
        var hints = 0;
        Failure? last = null;
        for (var attempt = 0; !ct.IsCancellationRequested; attempt++)
        {
            // Before the attempt: who is heard of during it may have come too late for it.
            var heard = leaders.HearAsync(partition);
            var to = leaders.Whom(partition, request.Effect == Effect.None, attempt);
            if (to is null && leaders.HasEnded(partition))
            {
                // What belongs to callers is in the partition that took it in, so the number holds there too.
                var (now, failed) = request.Partition is null
                    ? await leaders.FindAsync(request.Key, ct).ConfigureAwait(false)
                    : (partition, Failures.NotExecuted(ErrorCode.WrongPartition, $"there is no partition {partition} any more"));
                if (failed is not null) return (null, Honest(failed, mayHaveHappened), mayHaveHappened);
                partition = now;
                continue;
            }

            var (answer, failure) = to is null
                ? (null, Failures.NotExecuted(ErrorCode.NoQuorum, $"the partition of '{request.Key}' has no leader that is known here"))
                : await AttemptAsync(to, Attempt(request, session?.Reference(ticket), mayHaveHappened), request.AttemptTimeout ?? options.AttemptTimeout, ct).ConfigureAwait(false);
            if (failure is null) return (answer, null, mayHaveHappened);
            if (answer?.GrainReply is { ForAllAttempts: true } && failure.Outcome == OutcomeKind.NotExecuted) mayHaveHappened = false;
            if (failure.Outcome == OutcomeKind.NotExecuted && request.Remedy?.Invoke(failure) is { } remedy)
            {
                if (await RunEachAsync(remedy, ct).ConfigureAwait(false) is { } failed) return (null, Honest(failed, mayHaveHappened), mayHaveHappened);
                continue;
            }

            var isWrongPartition = failure.Code == ErrorCode.WrongPartition;
            // Who named a partition meant it as it was: it has to look anew what to ask whom.
            if (!RetryRules.MayEndBetter(failure.Code, options.WaitsForRoom) || (isWrongPartition && request.Partition is not null))
            {
                if (isWrongPartition) leaders.Refused(partition, to!, failure);
                return (null, Honest(failure, mayHaveHappened), mayHaveHappened);
            }

            mayHaveHappened |= request.Effect is not (Effect.None or Effect.Harmless) && failure.Outcome == OutcomeKind.Unknown;
            // An attempt that the deadline has cut short says less than the one before.
            if (last is null || answer is not null || !ct.IsCancellationRequested) last = failure;
            // A split has given the key to another partition. What belongs to callers was copied, so the number holds there too.
            if (request.Partition is null && failure.HasPartition) partition = failure.Partition;
            if (to is not null && RetryRules.PlaceIsWrong(failure.Code)) leaders.Refused(partition, to, failure);
            if (isWrongPartition && !failure.HasPartition && await leaders.FindAsync(request.Key, ct).ConfigureAwait(false) is { Failure: null } found) partition = found.Partition;
            if (failure.LeaderAddress.Length > 0 && failure.LeaderAddress != to && hints++ < MaxHints) continue;
            hints = 0;
            pause = await PauseAsync(pause, heard, ct).ConfigureAwait(false);
        }

        return (null, Late(last, mayHaveHappened), mayHaveHappened);
    }

    /// <summary>Parts of the request that needs them, so they take no places of their own.</summary>
    /// <returns>Why one of them failed, or null.</returns>
    async ValueTask<Failure?> RunEachAsync(IEnumerable<PartitionRequest> requests, CancellationToken ct)
    {
        foreach (var request in requests)
            if ((await RunAsync(request, ct).ConfigureAwait(false)).Failure is { } failure) return failure;
        return null;
    }

    LinkMessage Attempt(PartitionRequest request, SessionRef? session, bool mayHaveHappened)
    {
        var message = request.Build(session);
        if (message.KvRequest?.Turn is { } turn) turn.Repeated = mayHaveHappened;
        if (message.GrainRequest?.Call is not { } call) return message;
        call.Repeated |= mayHaveHappened;
        if (request.Ends is { } ends) call.PatienceMs = (uint)Math.Clamp(time.GetElapsedTime(time.GetTimestamp(), ends).TotalMilliseconds, 1, uint.MaxValue);
        return message;
    }

    async ValueTask<(LinkMessage? Answer, Failure? Failure)> AttemptAsync(string to, LinkMessage message, TimeSpan timeout, CancellationToken ct)
    {
        var (outcome, answer, why) = await links.AskAsync(to, message, timeout, ct).ConfigureAwait(false);
        return outcome switch
        {
            LinkOutcome.Answered => (answer, RetryRules.FailureOf(answer!)),
            LinkOutcome.NotSent => (null, Failures.NotExecuted(ErrorCode.NotLeader, why)),
            _ => (null, Failures.Unknown(ErrorCode.NotLeader, why)),
        };
    }

    /// <summary>Ends early when a leader is heard of: a fail-over must not wait for a back-off that was meant for the time without one.</summary>
    /// <returns>The next pause.</returns>
    async ValueTask<TimeSpan> PauseAsync(TimeSpan pause, Task heard, CancellationToken ct)
    {
        await heard.WaitAsync(pause * (0.5 + (chance() / 2)), time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (heard.IsCompleted) return options.MinRetryPause;
        return pause * 2 > options.MaxRetryPause ? options.MaxRetryPause : pause * 2;
    }

    /// <summary>After an attempt of unknown end no refusal proves that nothing happened.</summary>
    static Failure Honest(Failure failure, bool mayHaveHappened) => mayHaveHappened && failure.Outcome == OutcomeKind.NotExecuted
        ? new Failure
        {
            Outcome = OutcomeKind.Unknown,
            Code = failure.Code,
            Cause = failure.Cause,
            Message = $"{failure.Message}; an earlier attempt may have been carried out",
        }
        : failure;

    static Failure Late(Failure? last, bool mayHaveHappened)
    {
        var why = last is null ? "" : $": {last.Message}";
        return mayHaveHappened
            ? Failures.Unknown(ErrorCode.DeadlineExceeded, $"no answer before the deadline; the request may or may not have been carried out{why}")
            : Failures.NotExecuted(
                last?.Code is ErrorCode.NoQuorum or ErrorCode.NotLeader ? ErrorCode.NoQuorum : ErrorCode.DeadlineExceeded,
                $"not carried out before the deadline{why}");
    }
}
