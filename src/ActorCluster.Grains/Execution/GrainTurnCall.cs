using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Grains.InMemory;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Actors;

/// <summary>The progress of a call's handler. The actor and the activation's context race for each transition.</summary>
enum CallPhase
{
    Queued,
    Running,

    /// <summary>The handler has returned, and its turn may be committed.</summary>
    Returned,

    /// <summary>The handler never starts.</summary>
    Dropped,

    /// <summary>The activation ended while the handler ran, so its turn is never committed.</summary>
    Abandoned,
}

/// <summary>
/// A message that an activation has accepted, with the attempts that wait for its reply. The actor owns it, except where a member says otherwise.
/// </summary>
/// <param name="request">The message.</param>
/// <param name="handler">Its handler.</param>
/// <param name="asker">Its sender; null when the activation sent it to itself.</param>
/// <param name="nowMs">The node's own time.</param>
/// <param name="patience">How long the sender waits. When no sender waits, how long the handler may take.</param>
sealed class GrainTurnCall(GrainRequest request, GrainHandler handler, ReplyTarget? asker, long nowMs, TimeSpan patience)
    : AcceptedCall(request, handler)
{
    LazyTask<TurnResult> _result;

    /// <summary>Counts <see cref="Complete"/> and <see cref="ContinueAfterHandler"/>. The later of the two continues the execution.</summary>
    int _arrivals;
    IHandlerContinuation? _continuation;

    long _expiresMs = nowMs + (long)patience.TotalMilliseconds;
    List<ReplyTarget>? _retries;
    CallResponse? _answer;
    volatile CallPhase _phase;

    /// <summary>Whether the activation sent it to itself.</summary>
    public bool IsOwn => asker is null;

    /// <summary>Whether a sender waits for the reply.</summary>
    public bool IsAwaited { get; } = asker is { IsAwaited: true };

    /// <summary>Whether a majority must confirm the activation before a turn without changes replies.</summary>
    public bool NeedsConfirmation { get; set; } = true;

    /// <summary>The log that keeps the reply, if the call may change the fields of an in-memory grain.</summary>
    public InMemoryLog? Memory { get; set; }

    /// <summary>The deadline that its first attempt implies. Retries can extend the real one.</summary>
    public long FirstDeadlineMs { get; } = nowMs + (long)patience.TotalMilliseconds;

    /// <summary>Called after the reply.</summary>
    public Action? Answered { get; init; }

    /// <summary>The span of the turn, if it is traced.</summary>
    public Activity? Trace { get; set; }

    /// <summary>The version of the state that its turn began from.</summary>
    public ulong Seen { get; set; }

    /// <summary>The call's deadline, or null while the call waits for its turn.</summary>
    public CallDeadline? Deadline { get; private set; }

    /// <summary>The result of the call's handler, once it has one.</summary>
    public TurnResult Result => _result.Value;

    /// <summary>For an outermost call, reports when its turn has been committed or confirmed.</summary>
    public TurnExecution? Execution { get; set; }

    /// <summary>For an outermost call, the number of handlers in its turn that are still running. Only the activation's context uses it.</summary>
    public int RunningHandlers { get; set; }

    /// <summary>What its handler returned or threw. Only the activation's context uses it.</summary>
    public (object? Reply, Exception? Error) Returned { get; set; }

    /// <summary>The result of its turn in a batch, which counts only if the batch commits.</summary>
    public TurnResult? Tentative { get; set; }

    public CallPhase Phase => _phase;

    public override bool HasStarted => _phase is not (CallPhase.Queued or CallPhase.Dropped);

    /// <summary>Whether its caller's deadline has passed. A message for which no sender waits does not expire in the queue.</summary>
    public bool HasExpired(long nowMs) => IsAwaited && _expiresMs <= nowMs;

    /// <summary>Moves to the next phase unless another thread has moved first.</summary>
    public bool TryMove(CallPhase from, CallPhase to) => Interlocked.CompareExchange(ref _phase, to, from) == from;

    public override void Reset()
    {
        base.Reset();
        Deadline?.Stop();
        Deadline = null;
    }

    /// <summary>Starts to watch its deadline.</summary>
    public CallDeadline StartDeadline(GrainHost.Shared shared, Action<Lateness> report) =>
        Deadline = new CallDeadline(shared, IsAwaited ? _expiresMs : shared.NowMs + (long)patience.TotalMilliseconds, report);

    /// <summary>Waits for <see cref="Result"/>. The task completes without a synchronization context.</summary>
    public Task<TurnResult> WaitForResultAsync() => _result.AsTask();

    /// <summary>Sets <see cref="Result"/>. This is safe from any thread.</summary>
    public void Complete(TurnResult? result, Exception? brokenInvariant = null)
    {
        if (_result.TrySet(result, brokenInvariant)) Arrive();
    }

    /// <summary>Continues as soon as the call has a result. This is safe from any thread.</summary>
    public void ContinueAfterHandler(IHandlerContinuation continuation)
    {
        _continuation = continuation;
        Arrive();
    }

    void Arrive()
    {
        if (Interlocked.Increment(ref _arrivals) == 2) _continuation!.HandlerEnded(this);
    }

    /// <summary>Keeps its handler from starting. This is safe from any thread.</summary>
    /// <returns>False when the handler has started already.</returns>
    public bool TryDrop(Failure failure)
    {
        if (!TryMove(CallPhase.Queued, CallPhase.Dropped)) return false;
        Complete(TurnResult.Of(failure));
        return true;
    }

    /// <summary>Attaches another attempt of the same call, which shows that its caller still waits.</summary>
    public void Repeat(in ReplyTarget asker, GrainTurnCall attempt)
    {
        if (_answer is { } answer)
        {
            asker.Answer(answer);
            return;
        }

        (_retries ??= []).Add(asker);
        _expiresMs = Math.Max(_expiresMs, attempt._expiresMs);
        Deadline?.Extend(_expiresMs);
    }

    /// <summary>Replies to all attempts. A later attempt gets the same reply for as long as the turn lasts.</summary>
    public void Answer(CallResponse answer)
    {
        if (_answer is not null) return;
        // An abandoned handler may still make calls. A message without a session has no protection against retries in any case, and its
        // sender relies on being redirected to the next activation.
        var mayHaveWritten = _phase == CallPhase.Abandoned || Turn is { Requests.MayHaveWritten: true };
        if (mayHaveWritten && !(Request.Session is null && answer.IsActivationGone)) answer = answer.AfterPossibleWrites();
        if (Memory is not null && HasStarted) answer = Memory.Record(Request, answer);
        // Its first attempt was the first that the caller sent, so nothing of the call can have happened elsewhere.
        if (Request.Call is { Repeated: false } && answer.Reply.Failure is not null) answer.Reply.ForAllAttempts = true;
        _answer = answer;
        Trace?.End(answer.Reply.Failure);
        asker?.Answer(answer);
        for (var i = 0; i < _retries?.Count; i++) _retries[i].Answer(answer);
        // Calls that the handler did not await still end at its deadline.
        if (Turn is not { Requests.HasRequestsInFlight: true }) Deadline?.Stop();
        Answered?.Invoke();
    }

    /// <summary>Fails the call because its activation ends, and signals its handler.</summary>
    public void Abort(Failure failure)
    {
        if (_answer is not null) return;
        Deadline?.Abort();
        Answer(CallResponse.Of(failure));
    }
}
