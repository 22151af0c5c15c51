using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Calls;

/// <summary>
/// Calls partitions on behalf of nodes and clients. It finds the leader, assigns sequence numbers to requests that must take effect once, retries
/// within the deadline while that is safe, and reports the outcome accurately (guarantees G4 and G6). The number of requests in flight is bounded.
/// This class is thread-safe.
/// </summary>
/// <param name="links">The connections to the nodes.</param>
/// <param name="leaders">The cache of partition leaders.</param>
/// <param name="options">The limits and timeouts.</param>
/// <param name="time">The clock for retry delays.</param>
/// <param name="chance">Returns a random number from 0 to less than 1 for jitter, so that callers that fail together do not retry together.</param>
sealed class PartitionCaller(NodeLinks links, ILeaders leaders, CallOptions options, TimeProvider time, Func<double> chance)
{
    /// <summary>The maximum number of consecutive leader hints that are followed without a delay.</summary>
    const int MaxHints = 3;

    /// <summary>The fraction of the in-flight limit that is added for requests that would otherwise fail because of another, busy grain.</summary>
    const int ExcessDivisor = 16;

    readonly ConcurrentDictionary<uint, PartitionSession> _sessions = new();
    readonly DirectRoutes _direct = new(time);
    readonly ConditionalReplies _conditional = new(links, options.AttemptTimeout);
    int _inFlight;

    /// <summary>Gets the number of calls in flight.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>Gets how long one node may take to respond before another one is tried.</summary>
    public TimeSpan AttemptTimeout => options.AttemptTimeout;

    /// <summary>Gets the clock that times the calls.</summary>
    public TimeProvider Time => time;

    /// <summary>
    /// Creates a token source that is canceled after the request timeout or when the caller cancels. Use it for operations that take several calls.
    /// </summary>
    public CancellationTokenSource InTime(CancellationToken ct) =>
        CancellationTokenSource.CreateLinkedTokenSource(ct, links.Deadlines.After(options.RequestTimeout));

    /// <summary>Returns a random number that is very likely unique.</summary>
    public ulong DrawNumber() => ((ulong)(chance() * (1UL << 32)) << 32) | (ulong)(chance() * (1UL << 32));

    /// <summary>Whether the process's links are closed, so that no node can be called anymore.</summary>
    internal bool IsClosed => links.IsClosed;

    /// <summary>The connections, which all callers of one client or node share.</summary>
    internal NodeLinks Links => links;

    /// <inheritdoc cref="CallOptions.RequestTimeout"/>
    internal TimeSpan RequestTimeout => options.RequestTimeout;

    /// <inheritdoc cref="CallOptions.Reads"/>
    internal MemoryShare? Reads => options.Reads;

    /// <summary>Whether the public clients throw a grain's framework exceptions and the caller's cancellation as themselves.</summary>
    internal bool ThrowsOriginalExceptions { get; set; }

    /// <summary>The partition that holds a key.</summary>
    public ValueTask<(uint Partition, Failure? Failure)> FindAsync(string key, CancellationToken ct) => leaders.FindAsync(key, ct);

    /// <inheritdoc cref="ILeaders.HasEnded"/>
    public bool HasEnded(uint partition) => leaders.HasEnded(partition);

    /// <inheritdoc cref="ILeaders.AllAsync"/>
    public ValueTask<(IReadOnlyList<PartitionRange> Partitions, Failure? Failure)> AllAsync(CancellationToken ct) => leaders.AllAsync(ct);

    /// <summary>Executes a request.</summary>
    /// <param name="request">The request, which has already been validated.</param>
    /// <param name="ct">The deadline. If the token cannot be canceled, <see cref="CallOptions.RequestTimeout"/> applies.</param>
    /// <returns>The response or the failure.</returns>
    public ValueTask<(LinkMessage? Answer, Failure? Failure)> CallAsync(PartitionRequest request, CancellationToken ct)
    {
        if (request.WritesKey && CallScope.Current?.Transaction is { } transaction)
        {
            var rejection = TransactionFailures.KeyWrite(request.Key);
            transaction.Fail(rejection);
            return new((null, rejection));
        }

        if (!ct.CanBeCanceled)
        {
            ct = links.Deadlines.After(options.RequestTimeout);
            SetTimeout(request);
        }

        var inFlight = Interlocked.Increment(ref _inFlight);
        if (inFlight <= options.MaxInFlight || MayPassBusyGrains(request, inFlight - options.MaxInFlight))
            return CallScope.Current is null ? RunAsync(request, ct, endsCall: true) : RunInScopeAsync(request, ct);
        Interlocked.Decrement(ref _inFlight);
        return new((null, Failures.NotExecuted(
            ErrorCode.Overloaded, $"the limit of {options.MaxInFlight} requests in flight was reached in this process; retry later")));
    }

    /// <summary>Returns whether a request may exceed the in-flight limit, because calls that wait for other grains have used it up.</summary>
    bool MayPassBusyGrains(PartitionRequest request, int excess)
    {
        if (excess > options.MaxInFlight / ExcessDivisor) return false;
        var backlog = 0;
        foreach (var (_, session) in _sessions)
        {
            if (session.Backlog <= 0) continue;
            if (session.IsWaiting(request.Target)) return false;
            backlog += session.Backlog;
        }

        return backlog >= excess;
    }

    /// <summary>Executes a request of a grain's handler, and records whether it may have written.</summary>
    async ValueTask<(LinkMessage? Answer, Failure? Failure)> RunInScopeAsync(PartitionRequest request, CancellationToken ct)
    {
        var scope = CallScope.Leave();
        var hold = scope?.Hold;
        var turn = scope?.Owner as ICallingTurn;
        var isInTransaction = scope?.Transaction is not null;
        var isForReader = scope is { IsForReader: true };
        if (request is not { Effect: not Effect.None, OnlyReads: false }) scope = null;
        scope?.BeginRequest();
        var untimed = request.IsGrainCall ? null : turn;
        untimed?.CountUntimedRequest(1);
        var mayHaveWritten = true;
        try
        {
            var held = isForReader ? ReaderRequests.Check(request) : null;
            if (isForReader) request = ReaderRequests.Restrict(request);
            if (hold is not null) held ??= await hold.PassAsync().ConfigureAwait(false);
            var run = held is null && !isInTransaction && untimed is { IsRunning: true } ? untimed.Nested : null;
            var data = run is null ? null : DataRequest.Of(request, run);
            var (answer, failure) = held is not null ? (null, held)
                : data is null ? await RunAsync(request, ct, turn).ConfigureAwait(false)
                : await RunIdentifiedAsync(data, request, run!, turn, ct).ConfigureAwait(false);
            mayHaveWritten = failure is null ? answer!.GrainReply is not { WroteNothing: true } : failure.Outcome != OutcomeKind.NotExecuted;
            if (failure is not null && !request.IsGrainCall && data is null) turn?.Nested?.NoteFailure(failure);
            return (answer, failure);
        }
        finally
        {
            scope?.EndRequest(mayHaveWritten);
            untimed?.CountUntimedRequest(-1);
            Interlocked.Decrement(ref _inFlight);
        }
    }

    /// <summary>Only such a request allocates the closure.</summary>
    ValueTask<(LinkMessage? Answer, Failure? Failure)> RunIdentifiedAsync(
        DataRequest data, PartitionRequest request, NestedCalls run, ICallingTurn? turn, CancellationToken ct) =>
        data.SendAsync(request, run, recorded => RunAsync(recorded, ct, turn), time, ct);

    /// <summary>Executes a request until <see cref="CallOptions.RequestTimeout"/> elapses or <paramref name="ct"/> cancels it earlier.</summary>
    public ValueTask<(LinkMessage? Answer, Failure? Failure)> CallInTimeAsync(PartitionRequest request, CancellationToken ct) =>
        ct.CanBeCanceled ? CallUntilEitherAsync(request, ct) : CallAsync(request, ct);

    async ValueTask<(LinkMessage? Answer, Failure? Failure)> CallUntilEitherAsync(PartitionRequest request, CancellationToken ct)
    {
        using var either = InTime(ct);
        SetTimeout(request);
        request.CanceledBy = ct;
        return await CallAsync(request, either.Token).ConfigureAwait(false);
    }

    void SetTimeout(PartitionRequest request) =>
        request.Ends = time.GetTimestamp() + (long)(options.RequestTimeout.TotalSeconds * time.TimestampFrequency);

    /// <summary>Finds the request's partition, takes a sequence number if the request must take effect once, and sends its attempts.</summary>
    /// <remarks>With <c>endsCall</c>, it releases the in-flight count itself, which saves the caller an async method.</remarks>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    async ValueTask<(LinkMessage? Answer, Failure? Failure)> RunAsync(
        PartitionRequest request, CancellationToken ct, ICallingTurn? turn = null, bool endsCall = false)
    {
        Failure? unopened = null;
        try
        {
            while (true)
            {
                var (partition, unknown) = request.Partition is { } named
                    ? (named, null)
                    : await leaders.FindAsync(request.Key, ct).ConfigureAwait(false);
                if (unknown is not null) return (null, unknown);
                var session = request.Effect == Effect.Once ? SessionWith(partition) : null;
                var (ticket, refused) = session is null ? default : await session.BeginAsync(request.Target, ct).ConfigureAwait(false);
                if (refused is { Code: ErrorCode.WrongPartition } && request.Partition is null)
                {
                    // One side has a stale partition map, which is refreshed soon.
                    await PauseAsync(options.MinRetryPause, leaders.HearAsync(partition), ct).ConfigureAwait(false);
                    continue;
                }

                // An attempt to open the session has a timeout of its own, because it serves requests with different deadlines.
                if (refused?.Code is ErrorCode.NoQuorum or ErrorCode.DeadlineExceeded && !request.AcceptedBy.IsCancellationRequested && !IsClosed)
                {
                    unopened = refused;
                    await PauseAsync(options.MinRetryPause, leaders.HearAsync(partition), ct).ConfigureAwait(false);
                    if (!ct.IsCancellationRequested) continue;
                }

                if (refused is not null) return (null, refused);
                bool hasReachedHandler;
                try
                {
                    // Almost every first attempt succeeds, and awaiting it here saves an async method.
                    if (ct.IsCancellationRequested) return (null, DeadlineFailure(null, mayHaveHappened: false));
                    var first = Send(request, partition, session?.Reference(ticket), request.EarlierAttempts, mayHaveHappened: false, ct);
                    var response = await first.Response.ConfigureAwait(false);
                    if (response.Message is { Condition.IsEmpty: false })
                        response = await _conditional.ConfirmAsync(response, first.To!, first.Call!, first.Read, ct).ConfigureAwait(false);
                    if (session is not null && request.IsGrainCall && response.Message?.GrainReply is { DirectAddress: [_, ..] host })
                        _direct.Learn(first.Call!, host, session.LastSequence(ticket));
                    if (first.To is not null && ResultOf(response) is (var result, null)) return (result, null);

                    first = first with { Response = new(response) };
                    var (answer, failure, mayHaveHappened) =
                        await RetryAsync(request, turn, partition, session, ticket, first, ct).ConfigureAwait(false);
                    if (session is null || failure?.Code != ErrorCode.SessionExpired) return (answer, failure);
                    session.Expired(ticket.Session);

                    // If no attempt has been committed, the request is retried in a new session. A split may have moved the key to a partition
                    // that never knew the old one. A grain's handler may still have run, so its call keeps its ID.
                    if (mayHaveHappened || ct.IsCancellationRequested) return (null, failure);
                    hasReachedHandler = request.IsGrainCall && failure.Outcome == OutcomeKind.Unknown;
                    if (request.IsGrainCall) request = request.FirstSentIn(session.Reference(ticket), hasReachedHandler);
                }
                finally
                {
                    session?.End(ticket);
                }

                if (hasReachedHandler) return await RunAgainAsync(request, turn, ct).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (null, unopened ?? DeadlineFailure(null, mayHaveHappened: false)); // Nothing was sent, because an attempt never throws.
        }
        finally
        {
            if (endsCall) Interlocked.Decrement(ref _inFlight);
        }
    }

    /// <summary>
    /// Retries a grain call whose session was found expired only at the commit. Its handler may have called other grains.
    /// </summary>
    async ValueTask<(LinkMessage? Answer, Failure? Failure)> RunAgainAsync(PartitionRequest request, ICallingTurn? turn, CancellationToken ct)
    {
        var (answer, failure) = await RunAsync(request, ct, turn).ConfigureAwait(false);
        if (answer?.GrainReply is { } reply) NoteEarlierAttempt(reply);
        return (answer, failure is null ? null : AsUnknownIfSent(failure, mayHaveHappened: true));
    }

    PartitionSession SessionWith(uint partition) => _sessions.GetOrAdd(
        partition, static (at, caller) => new PartitionSession(caller.SessionSize, key => caller.OpenSessionAsync(key, at)), this);

    int SessionSize => options.MaxInFlightPerSession;

    /// <summary>Opens a session. This is part of the request that needs the session, so it does not count toward the in-flight limit.</summary>
    async Task<(ulong Id, Failure? Failure)> OpenSessionAsync(string key, uint partition)
    {
        var open = new KvRequest { OpenSession = new OpenSession { Owner = options.Owner, Label = options.Label } };
        if (key.Length == 0) open.Partition = partition;
        else open.SessionPartition = partition;
        var (answer, failure) = await RunAsync(
            PartitionRequest.Of(key, open) with { Partition = partition },
            links.Deadlines.After(options.RequestTimeout)).ConfigureAwait(false);
        // Whatever happened to the session, the request that needs it was not sent.
        return failure is null
            ? (answer!.KvReply.SessionId, null)
            : (0, Failures.NotExecuted(failure.Code, $"no session with partition {partition}: {failure.Message}"));
    }

    /// <summary>Sends one attempt, unless the partition has no known leader.</summary>
    SentAttempt Send(PartitionRequest request, uint partition, SessionRef? session, int attempt, bool mayHaveHappened, CancellationToken ct)
    {
        // Subscribe before the attempt, because a leader that is discovered during the attempt may be too late for it.
        var heard = leaders.HearAsync(partition);
        if (leaders.Whom(partition, request.Effect == Effect.None, attempt) is not { } to) return new(heard, null, default);
        var message = Attempt(request, session, mayHaveHappened);
        if (attempt == 0 && session is not null && request.IsGrainCall && _direct.Find(message.GrainRequest) is { } host)
        {
            to = host;
            message.GrainRequest.IsDirect = true;
        }

        var read = attempt == 0 && session is not null ? _conditional.Offer(message, partition, InFlight) : default;
        var response = links.AskAsync(to, message, request.AttemptTimeout ?? options.AttemptTimeout, ct);
        return new(heard, to, response) { Call = message.GrainRequest, Read = read };
    }

    /// <summary>Handles a failed first attempt, and sends further ones until there is a response or the deadline passes.</summary>
    /// <returns>The response or the failure, and whether an attempt may have taken effect.</returns>
    async ValueTask<(LinkMessage? Answer, Failure? Failure, bool MayHaveHappened)> RetryAsync(
        PartitionRequest request, ICallingTurn? turn, uint partition, PartitionSession? session, SessionTicket ticket, SentAttempt first,
        CancellationToken ct)
    {
        var mayHaveHappened = false;
        var pause = options.MinRetryPause;
        var hints = 0;
        Failure? last = null;
        var hasOnlyInterruption = false;
        string? unanswered = null;
        for (var attempt = request.EarlierAttempts; attempt == request.EarlierAttempts || !ct.IsCancellationRequested; attempt++)
        {
            var (heard, to, response) =
                attempt == request.EarlierAttempts ? first : Send(request, partition, session?.Reference(ticket), attempt, mayHaveHappened, ct);
            if (to is null && leaders.HasEnded(partition))
            {
                // The merged partition has taken over the callers' sessions, so the sequence number is valid there too.
                var (now, failed) = request.Partition is null
                    ? await leaders.FindAsync(request.Key, ct).ConfigureAwait(false)
                    : (partition, Failures.NotExecuted(ErrorCode.WrongPartition, $"partition {partition} no longer exists"));
                if (failed is not null) return (null, AsUnknownIfSent(failed, mayHaveHappened), mayHaveHappened);
                partition = now;
                continue;
            }

            var (answer, failure) = to is null
                ? (null, Failures.NotExecuted(ErrorCode.NoQuorum, $"the partition of '{request.Key}' has no known leader"))
                : ResultOf(await response.ConfigureAwait(false));
            if (mayHaveHappened && answer?.GrainReply is { } reply) NoteEarlierAttempt(reply);
            if (failure is null) return (answer, null, mayHaveHappened);
            if (failure.Outcome == OutcomeKind.Unknown) unanswered = to;
            if (answer?.GrainReply is { ForAllAttempts: true } && failure.Outcome == OutcomeKind.NotExecuted) mayHaveHappened = false;
            if (failure.Outcome == OutcomeKind.NotExecuted && request.Remedy?.Invoke(failure) is { } remedy)
            {
                if (await RunEachAsync(remedy, ct).ConfigureAwait(false) is { } failed)
                    return (null, AsUnknownIfSent(failed, mayHaveHappened), mayHaveHappened);
                continue;
            }

            var isWrongPartition = failure.Code == ErrorCode.WrongPartition;
            // A caller that named a partition meant its former hash range, so it must work out again which partitions to query.
            if (!RetryRules.IsRetryable(failure.Code, options.WaitsForRoom) || (isWrongPartition && request.Partition is not null))
            {
                if (isWrongPartition) leaders.Refused(partition, to!, failure);
                return (null, AsUnknownIfSent(failure, mayHaveHappened), mayHaveHappened);
            }

            mayHaveHappened |= request.Effect is not (Effect.None or Effect.Harmless) && failure.Outcome == OutcomeKind.Unknown;
            if (IsOverload(failure)) turn?.NoteOverload();
            last = MoreInformative(last, failure, isInterrupted: answer is null && ct.IsCancellationRequested);
            hasOnlyInterruption = ReferenceEquals(last, failure) && to is not null && answer is null && ct.IsCancellationRequested;
            if (!mayHaveHappened && request.AcceptedBy.IsCancellationRequested) break;
            // A split has moved the key to another partition. The callers' sessions were copied, so the sequence number is valid there too.
            if (request.Partition is null && failure.HasPartition) partition = failure.Partition;
            if (attempt == 0 && first.Call is { IsDirect: true } direct)
            {
                if (!ct.IsCancellationRequested) NoteDirectFailure(direct, to!, failure, hasResponded: answer is not null);
                continue;
            }

            if (to is not null && RetryRules.IsWrongTarget(failure.Code)) leaders.Refused(partition, to, failure);
            if (isWrongPartition && !failure.HasPartition
                && await leaders.FindAsync(request.Key, ct).ConfigureAwait(false) is { Failure: null } found)
                partition = found.Partition;
            if (failure.LeaderAddress.Length > 0 && failure.LeaderAddress != to && hints++ < MaxHints) continue;
            hints = 0;
            pause = await PauseAsync(pause, heard, ct).ConfigureAwait(false);
        }

        var ended = DeadlineFailure(last, mayHaveHappened);
        if (!request.CanceledBy.IsCancellationRequested) return (null, ended, mayHaveHappened);
        if (unanswered is not null && request.IsGrainCall)
            Cancel(unanswered, unanswered == first.To && first.Call is { IsDirect: true }, request.Build(session?.Reference(ticket)));

        // Neither an attempt that the caller has withdrawn nor a redirect to the leader shows that the partition has lost its quorum.
        if (hasOnlyInterruption || (last is not null && IsRedirect(last))) ended.Code = ErrorCode.DeadlineExceeded;
        return (null, ended, mayHaveHappened);
    }

    /// <summary>A member that is silent, or that gets no confirmation from a leader, would also delay the calls of its other grains.</summary>
    void NoteDirectFailure(CallGrain call, string host, Failure failure, bool hasResponded)
    {
        if (!hasResponded || failure.Code == ErrorCode.NoQuorum) _direct.Avoid(host);
        if (RetryRules.IsWrongTarget(failure.Code)) _direct.Forget(call);
    }

    /// <summary>The caller does not wait for the response. If the cancellation is lost, the call ends at its deadline.</summary>
    void Cancel(string node, bool isDirect, LinkMessage attempt)
    {
        if (CallCancellation.Of(attempt) is not { } cancellation) return;
        cancellation.GrainRequest.IsDirect = isDirect;
        _ = links.AskAsync(node, cancellation, options.AttemptTimeout, CancellationToken.None).AsTask();
    }

    /// <summary>Runs requests that are part of another request, so they do not count toward the in-flight limit.</summary>
    /// <returns>The first failure, or null.</returns>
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
        if (message.TableRequest is { } table) SeparatePrincipal(table);
        if (message.GrainRequest?.Call is not { } call) return message;
        if (call.RequestedMs == 0) call.RequestedMs = request.RequestedMs;
        call.Repeated |= mayHaveHappened;
        call.MayHaveRun |= mayHaveHappened;
        if (request.Ends is { } ends)
            call.PatienceMs = (uint)Math.Clamp(time.GetElapsedTime(time.GetTimestamp(), ends).TotalMilliseconds, 1, uint.MaxValue);
        return message;
    }

    /// <summary>An earlier attempt may have written, including what this one has found as the replies of an earlier run.</summary>
    static void NoteEarlierAttempt(GrainReply reply)
    {
        // The first reply to a read is no sign of an effect.
        if (reply is { WroteNothing: false, Nested: { WasReplayed: true, IsRecorded: false } nested }) nested.Wrote = true;
        reply.WroteNothing = false;
    }

    /// <summary>Sends the principal of a bound token in its own field, because the leader binds the token to the verified caller.</summary>
    static void SeparatePrincipal(TableRequest attempt)
    {
        var token = attempt.Decide?.Token ?? attempt.AskTransaction?.Token ?? "";
        if (!BoundKey.IsBound(token)) return;
        attempt.Principal = BoundKey.PrincipalOf(token);
        if (attempt.Decide is { } decide) attempt.Decide = new DecideTransaction(decide) { Token = BoundKey.KeyOf(token) };
        else attempt.AskTransaction = new AskTransaction(attempt.AskTransaction) { Token = BoundKey.KeyOf(token) };
    }

    static (LinkMessage? Answer, Failure? Failure) ResultOf(LinkAnswer attempt) => attempt.Outcome switch
    {
        LinkOutcome.Answered => (attempt.Message, RetryRules.FailureOf(attempt.Message!)),
        LinkOutcome.NotSent => (null, Failures.NotExecuted(ErrorCode.NotLeader, attempt.Why)),
        _ => (null, Failures.Unknown(ErrorCode.NotLeader, attempt.Why)),
    };

    /// <summary>
    /// Waits before a retry. The wait ends early when a leader is discovered, because a failover must not wait for a backoff that was meant for the
    /// time without a leader.
    /// </summary>
    /// <returns>The next delay.</returns>
    async ValueTask<TimeSpan> PauseAsync(TimeSpan pause, Task heard, CancellationToken ct)
    {
        await heard.WaitAsync(pause * (0.5 + (chance() / 2)), time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (heard.IsCompleted) return options.MinRetryPause;
        return pause * 2 > options.MaxRetryPause ? options.MaxRetryPause : pause * 2;
    }

    /// <summary>
    /// Changes NotExecuted to Unknown after an attempt with an unknown outcome, because a later rejection does not prove that nothing happened.
    /// </summary>
    internal static Failure AsUnknownIfSent(Failure failure, bool mayHaveHappened) => mayHaveHappened && failure.Outcome == OutcomeKind.NotExecuted
        ? new Failure(failure) { Outcome = OutcomeKind.Unknown, Message = $"{failure.Message}; an earlier attempt may have been executed" }
        : failure;

    static bool IsOverload(Failure? failure) => failure is { Code: ErrorCode.Overloaded } or { Cause: ErrorCode.Overloaded };

    static bool IsRedirect(Failure failure) => failure is { Code: ErrorCode.NotLeader, LeaderAddress.Length: > 0 };

    /// <summary>
    /// Returns which failure explains a missed deadline. It is the later one, unless that is a redirect, a timeout after overload, or the result of
    /// an attempt that the deadline itself has interrupted.
    /// </summary>
    static Failure MoreInformative(Failure? earlier, Failure later, bool isInterrupted)
    {
        if (earlier is null || IsRedirect(earlier)) return later;
        var isTimeoutAfterOverload = IsOverload(earlier) && later.Code == ErrorCode.DeadlineExceeded;
        return isInterrupted || IsRedirect(later) || isTimeoutAfterOverload ? earlier : later;
    }

    static Failure DeadlineFailure(Failure? last, bool mayHaveHappened)
    {
        var why = last is null ? "" : $": {last.Message}";
        var failure = mayHaveHappened
            ? Failures.Unknown(ErrorCode.DeadlineExceeded, $"no response before the deadline; the request may or may not have been executed{why}")
            : Failures.NotExecuted(
                last?.Code is ErrorCode.NoQuorum or ErrorCode.NotLeader ? ErrorCode.NoQuorum : ErrorCode.DeadlineExceeded,
                $"not executed before the deadline{why}");
        if (IsOverload(last)) failure.Cause = ErrorCode.Overloaded;
        return failure;
    }

    /// <param name="Heard">Completes when another leader is discovered.</param>
    /// <param name="To">The node, or null if nothing was sent.</param>
    /// <param name="Response">The node's response.</param>
    readonly record struct SentAttempt(Task Heard, string? To, ValueTask<LinkAnswer> Response)
    {
        /// <summary>Gets the grain call that was sent, or null.</summary>
        public CallGrain? Call { get; init; }

        /// <summary>Gets what the caller needs to confirm the reply. Only a first attempt has it.</summary>
        public ReadTicket Read { get; init; }
    }
}
