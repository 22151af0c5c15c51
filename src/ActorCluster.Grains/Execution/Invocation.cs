using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>The progress of a call's handler. The actor and the activation's context race for each transition.</summary>
enum CallPhase
{
    Queued,
    Running,
    Returned,

    /// <summary>The handler never starts.</summary>
    Dropped,

    /// <summary>The activation ended while the handler ran, so its turn is never committed.</summary>
    Abandoned,
}

/// <summary>Identifies all attempts of one call: its session and sequence number, or its reminder and due time.</summary>
readonly record struct CallKey(ulong Session, ulong Sequence, string? Reminder, ulong Principal, ulong Transaction)
{
    /// <summary>Returns null if the retries of a call cannot be recognized.</summary>
    public static CallKey? Of(GrainCall? call)
    {
        var attempt = call?.Transaction?.Attempt ?? 0;
        if (call?.Session is { } session) return new CallKey(session.SessionId, session.Sequence, null, session.Principal, attempt);
        return call?.Tick is { } tick ? new CallKey(0, tick.DueMs, tick.Name, 0, attempt) : null;
    }
}

/// <summary>Something that can wait for a turn.</summary>
abstract class Waiter
{
    /// <summary>Gets or sets its position in a queue, or null if it does not wait.</summary>
    public LinkedListNode<Waiter>? Position { get; set; }
}

/// <summary>A call from its arrival to its reply. The actor owns it, and lends it to the runner while it has a turn.</summary>
/// <param name="request">The message and its handler.</param>
/// <param name="caller">Its sender, which is the default value if the activation has made the call itself.</param>
/// <param name="expiresMs">When its caller stops waiting, by the node's own clock.</param>
sealed class Invocation(GrainRequest request, ReplyTarget caller, long expiresMs) : Waiter
{
    const long Never = long.MaxValue;

    long _expiresMs = expiresMs;

    /// <summary>When its caller stops waiting at the latest. Unlike the deadline, it is known only if the caller has stated it.</summary>
    long _abandonedMs = Never;
    List<ReplyTarget>? _retries;
    CallResponse? _response;
    LazyTask<Invocation> _handlerEnded;
    Turn? _turn;
    volatile CallPhase _phase;

    public GrainRequest Request => request;

    public GrainHandler Handler => request.Handler;

    public string Method => request.MessageType;

    public CallKey? Key => CallKey.Of(request.Call);

    /// <summary>Gets the ID that it has in all runs of the calling handler, or null.</summary>
    public NestedRequest? Nested => request.Call is { Transaction: null } ? request.Call.Nested : null;

    /// <summary>Gets or sets the position in its chain, from 1, of the waiting turn that it has changed as a callback, or 0.</summary>
    public uint JoinedDepth { get; set; }

    /// <summary>Gets what marks it for the case of a crash, or null if the runtime would not retry it.</summary>
    public RetriedCall? Retried { get; init; }

    /// <summary>Gets the session under which its turn is recorded.</summary>
    public SessionRef? RecordedSession => request.Session is { Nested: { } nested } session && _turn is not null
        && (_turn.Nested is { JoinedDepth: > 0 } or { HasAtMostOnceEffect: true } || WritesFurther)
            ? new SessionRef(session)
            {
                Nested = NestedReplies.RecordOf(nested, _turn.Nested?.JoinedDepth ?? 0, _turn.Nested?.HasAtMostOnceEffect == true, WritesFurther),
            }
            : request.Session;

    /// <summary>Gets whether it must be looked up before it starts, so that a retry has no second effect outside the state.</summary>
    public bool MayHaveCommitted => (IsRetry || IsFromRetry) && Mode != CallMode.Read && !HasStarted;

    /// <summary>Gets or sets whether that lookup did not show it to be new. It would cause a whole batch to be rejected.</summary>
    public bool IsDuplicate { get; set; }

    public CallMode Mode { get; set; } = request.Mode;

    /// <summary>Gets whether the activation has made the call itself.</summary>
    public bool IsOwn => request.Origin is CallOrigin.Timer or CallOrigin.Lifecycle;

    /// <summary>Gets whether a sender waits for the reply.</summary>
    public bool IsAwaited => caller.IsAwaited;

    /// <summary>Gets whether the turns of other calls wait for it.</summary>
    public bool HasChain => request.Call?.Chain.Count > 0;

    /// <summary>Gets whether a caller with a deadline waits for it, as opposed to the runtime, which retries without a limit.</summary>
    public bool HasWaitingCaller => request.Call is not null && IsAwaited && !request.Origin.IsBackground();

    /// <summary>Gets whether it has yet to start, and comes from a caller outside the grains.</summary>
    public bool IsNewWork => _phase == CallPhase.Queued && HasWaitingCaller && !HasChain;

    /// <summary>Gets or sets whether the <see cref="StartGate"/> has found that it is too late to start.</summary>
    public bool IsShed { get; set; }

    /// <summary>Gets how long the handler may run from its start, or null if the caller's deadline applies.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Gets the deadline that its first attempt implies. Retries can extend the real one.</summary>
    public long FirstDeadlineMs { get; } = expiresMs;

    /// <summary>Gets whether a majority must confirm the activation before a turn without changes replies.</summary>
    public bool NeedsConfirmation { get; init; }

    /// <summary>Gets or sets what the caller contributes to that confirmation. It is dropped when the handler suspends.</summary>
    public CallerProof Proof { get; set; }

    /// <summary>Gets or sets what the caller must verify, because that confirmation has left it to the caller, or null.</summary>
    public ReadCondition? Condition { get; set; }

    /// <summary>Gets whether a change fails it, because nothing of it is committed.</summary>
    public bool DiscardsChanges { get; init; }

    public GrainTimer? Timer { get; init; }

    /// <summary>Gets or sets the message before it in a <see cref="MessageBatch"/>.</summary>
    public Invocation? Predecessor { get; set; }

    /// <summary>Gets or sets whether its own turn has committed, as opposed to that of an earlier attempt.</summary>
    public bool HasCommitted { get; set; }

    /// <summary>Gets or sets whether <see cref="PlannedTransfers"/> wait for it.</summary>
    public bool DelaysTransfers { get; set; }

    /// <summary>Gets the token of a caller in this process.</summary>
    public CancellationToken Cancellation { get; init; }

    public ITransactionPart? Transaction { get; set; }

    /// <summary>Gets or sets its progress across turns, if it interleaves.</summary>
    public Segments? Segments { get; set; }

    /// <summary>Gets the context of its handler, which exists from <see cref="Prepare"/> on.</summary>
    public Turn Turn
    {
        get => _turn ?? throw new InvalidOperationException($"{Method} has no turn yet.");
        set => _turn = value;
    }

    public bool IsPrepared => _turn is not null;

    public CallDeadline? Deadline { get; private set; }

    public Activity? Trace { get; private set; }

    public CallPhase Phase => _phase;

    public bool HasStarted => _phase is not (CallPhase.Queued or CallPhase.Dropped);

    /// <summary>Gets what its handler has returned or thrown, or null while it runs.</summary>
    public HandlerOutcome? Outcome { get; private set; }

    /// <summary>Gets or sets the result of its last turn, which counts only if that turn commits.</summary>
    public TurnResult? Result { get; set; }

    public bool HasReplied => _response is not null;

    public long ArrivedMs { get; private set; }

    public void Arrive(long nowMs)
    {
        ArrivedMs = nowMs;
        if (HasWaitingCaller && CallTimeouts.StatedMsOf(request.Call!) is { } statedMs) _abandonedMs = nowMs + statedMs;
    }

    /// <summary>Returns how much longer its caller waits, or null if it has not stated that or does not wait.</summary>
    public long? RemainingMs(long nowMs) => _abandonedMs == Never ? null : _abandonedMs - nowMs;

    /// <summary>Returns whether its caller's deadline has passed. Background work does not expire in a queue.</summary>
    public bool HasExpired(long nowMs) => IsAwaited && !request.Origin.IsBackground() && _expiresMs <= nowMs;

    /// <summary>Returns whether it keeps the order of its sender's messages if it runs now.</summary>
    /// <param name="previous">The call that has run before it in the same batch, or null.</param>
    public bool IsInOrder(Invocation? previous)
    {
        if (Predecessor is null || Predecessor.HasCommitted) return true;
        return Predecessor == previous && Predecessor.Result is { Failure: null };
    }

    /// <summary>Starts its deadline and creates its turn, because its handler is about to run.</summary>
    public void Prepare(CallDispatcher calls)
    {
        var turns = calls.Turns;
        var nowMs = calls.Services.NowMs;
        var timeout = Timeout ?? TimeSpan.FromMilliseconds(_expiresMs - nowMs);
        Deadline = new CallDeadline(calls, this, nowMs + (long)timeout.TotalMilliseconds, nowMs);
        if (Cancellation.CanBeCanceled) Deadline.CancelWith(Cancellation);
        Turn = turns.NewTurn(request, Deadline);
        Turn.Timeout = timeout;
        Turn.Requests.Transaction = Transaction?.Begin(Turn);
        Retried?.Mark(calls.Services.Crashes, request.Call);
        Trace ??= GrainTracing.Turn(turns.Grain.Kind, turns.Grain.Identity, Method, request.Call);
    }

    /// <summary>Undoes <see cref="Prepare"/>, because the call must wait again.</summary>
    public void Unprepare()
    {
        Deadline?.Stop();
        Deadline = null;
        _turn = null;
        Unmark();
    }

    public void Log(CallLog log, ReplicatedGrain grain, string step)
    {
        if (log.IsEnabled) log.Step(grain.Kind, grain.Identity, Method, request.Call, step);
    }

    /// <summary>Moves to the next phase unless another thread has moved first.</summary>
    public bool TryMove(CallPhase from, CallPhase to) => Interlocked.CompareExchange(ref _phase, to, from) == from;

    /// <summary>Keeps its handler from starting, and returns false if it is too late for that.</summary>
    public bool TryDrop() => TryMove(CallPhase.Queued, CallPhase.Dropped) && _handlerEnded.TrySet(this, null);

    public void Return(HandlerOutcome outcome)
    {
        Outcome = outcome;
        TryMove(CallPhase.Running, CallPhase.Returned);
        _handlerEnded.TrySet(this, null);
    }

    /// <summary>Waits until its handler has returned or is known never to start.</summary>
    public Task HandlerEndedAsync() => _handlerEnded.AsTask();

    /// <summary>Attaches another attempt of the same call, which shows that its caller still waits.</summary>
    public void Attach(Invocation retry)
    {
        if (_response is { } response)
        {
            retry.Reply(response);
            return;
        }

        // Background work can last for many attempts, of which only the latest ones are still awaited.
        if (request.Origin.IsBackground() && _retries?.Count > 1) _retries.RemoveAt(0);
        (_retries ??= []).Add(retry.Caller);
        _expiresMs = Math.Max(_expiresMs, retry._expiresMs);
        _abandonedMs = Math.Max(_abandonedMs, retry._abandonedMs);
        if (Timeout is null) Deadline?.Extend(_expiresMs);
    }

    /// <summary>Replaces a failure that tells the caller that a retry is safe, if requests of the handler may take effect.</summary>
    public CallResponse WithAccurateOutcome(CallResponse response)
    {
        var mayHaveWritten = _phase == CallPhase.Abandoned || _turn?.Requests.MayHaveWritten == true;
        // A message without a session has no protection against retries, and its sender relies on being redirected to the next activation.
        var mustBeRedirected = request.Session is null && response.IsActivationGone;
        if (!mayHaveWritten || mustBeRedirected) return response;

        // An outbox opens its session again under the same sequence numbers, but any other caller would retry the call as a new one.
        var wouldRunAgain = !request.Origin.IsDelivery() && SessionTable.IsUnknownSession(response.Reply.Failure);
        return wouldRunAgain ? CallResponse.SessionEnded() : response.AfterPossibleWrites();
    }

    /// <summary>Returns what the calling handler must know about this call and those below it, or null if there is nothing.</summary>
    public NestedReport? ReportToCaller()
    {
        var report = HasChain ? _turn?.Nested?.Summarize(isRecorded: Result is { ChangesSomething: true }) : null;
        if (JoinedDepth == 0) return report;
        report ??= new NestedReport();
        report.JoinedDepth = report.JoinedDepth == 0 ? JoinedDepth : Math.Min(report.JoinedDepth, JoinedDepth);
        return report;
    }

    /// <summary>Replies to all attempts. A later attempt gets the same reply for as long as the scheduler remembers the call.</summary>
    public void Reply(CallResponse response)
    {
        _response = response;
        Unmark();
        Trace?.End(response.Reply.Failure ?? response.Reply.Transaction?.CallFailure);
        caller.Answer(response);
        // Only the first attempt has offered to verify a condition. The call has had no effect, so the next attempt may run it again.
        if (response.Condition is not null && _retries is not null)
            response = CallResponse.Of(Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"only the first attempt of {Method} could be confirmed"));
        for (var i = 0; i < _retries?.Count; i++) _retries[i].Answer(response);
        // Calls that the handler did not await still end at its deadline.
        if (_turn?.Requests.HasRequestsInFlight != true) Deadline?.Stop();
        Timer?.Again();
    }

    ReplyTarget Caller => caller;

    /// <inheritdoc cref="NestedRequest.WritesFurther"/>
    bool WritesFurther => Turn.Requests.MayHaveWritten || Result is { Effects.Messages.Count: > 0 };

    bool IsRetry => request.Call is { IsRetryInSession: true };

    /// <summary>A new leader may not have applied the record of the caller's earlier run when the call arrived.</summary>
    bool IsFromRetry => request.Session?.Nested is { IsRetry: true, Slot: not 0 };

    void Unmark() => Retried?.Unmark(hasFinished: _phase == CallPhase.Returned);
}
