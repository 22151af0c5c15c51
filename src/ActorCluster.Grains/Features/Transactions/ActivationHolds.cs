using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Transactions;

/// <summary>
/// The transactions that hold an activation or wait for it. The holder has one long turn, which all its calls join, and which queues among the plain
/// calls like any other. Conflicts follow the wound-wait rule: a waiter aborts a younger holder that is not committing yet.
/// Only the actor uses this class, except where a member says otherwise.
/// </summary>
/// <param name="actor">The activation's actor.</param>
/// <param name="order">The order of its turns.</param>
/// <param name="turns">Its turns.</param>
/// <param name="commits">Builds and concludes its log entries.</param>
/// <param name="code">Runs its application code.</param>
/// <param name="shared">The node's services.</param>
/// <param name="send">Sends a message to the actor.</param>
sealed class ActivationHolds(
    IHeldActivation actor,
    TurnOrder order,
    GrainTurns turns,
    GrainCommits commits,
    ActivationContext code,
    GrainHost.Shared shared,
    Action<object> send) : IHandlerContinuation
{
    const string Name = "a transaction";

    static readonly GrainRequest Request = new(new Empty(), Name, null, 0) { Handler = GrainHandler.Of<Empty>(Name) };
    static readonly Failure Aborted = TransactionFailures.Conflict("it lost a conflict, or waited for too long");
    static readonly CommitReply NotSealed = new() { Rejection = Aborted };
    static readonly Changed Check = new(null);

    /// <summary>The holds that wait, oldest first.</summary>
    readonly List<Hold> _waiting = [];

    /// <summary>The plain reads that wait for the outcome of the holder, because it may have been acknowledged already.</summary>
    List<(GrainTurnCall Call, ReplyTarget Asker)>? _reads;

    Hold? _holder;

    /// <summary>The number of holders since the oldest waiter last got the grain.</summary>
    int _overtakes;

    /// <summary>Reports that a hold has changed, or that the handler of a call has returned.</summary>
    public sealed record Changed(GrainTurnCall? Returned) : IIgnoreDeadLetterLogging;

    /// <summary>Gets the turn that the holder has, or that is queued for the next holder.</summary>
    public GrainTurnCall? Turn { get; private set; }

    public bool IsIdle => Turn is null && _waiting.Count == 0;

    NodeTransactions Node => shared.Transactions!;

    ReplicatedGrain Grain => turns.Grain;

    /// <summary>Makes the actor call <see cref="Advance"/>. This is safe from any thread.</summary>
    public void Wake() => send(Check);

    void IHandlerContinuation.HandlerEnded(GrainTurnCall call) => send(new Changed(call));

    /// <summary>Accepts a call that belongs to a transaction.</summary>
    public void Take(IContext context, GrainTurnCall call, ReplyTarget asker)
    {
        var hold = HoldOf(call.Request.Call!);
        if (!hold.Calls.TryRepeat(call, asker)) Queue(hold, call);
        if (hold.Turn is null && hold.Calls.Queued.Count == 0) hold.End(HoldPhase.Open, 0);
        Advance(context);
    }

    /// <summary>Keeps a plain read until the holder's outcome is known.</summary>
    /// <returns>False if the call must be admitted as usual.</returns>
    public bool TryDefer(GrainTurnCall call, ReplyTarget asker)
    {
        if (!call.Handler.IsReadOnly || _holder is not { MayCommit: true }) return false;
        if ((_reads ??= []).Count < order.Capacity) _reads.Add((call, asker));
        else call.Answer(CallResponse.Of(Full()));
        return true;
    }

    /// <summary>Gives the grain to the next waiter, now that <see cref="Turn"/> is at the front of the queue.</summary>
    public void Grant(IContext context)
    {
        DropEnded();
        if (_waiting.Count == 0)
        {
            Turn = null;
            Wake();
            return;
        }

        // A waiter that holds other grains goes first, because it blocks those too, and a new transaction would often deadlock with it.
        var next = _overtakes < TransactionLimits.Overtakes ? Math.Max(0, _waiting.FindIndex(static waiter => !waiter.Context.HoldsNothing)) : 0;
        _overtakes = next == 0 ? 0 : _overtakes + 1;
        (_holder, _waiting[next].Turn) = (_waiting[next], Turn);
        _waiting.RemoveAt(next);
        // The turn has no handler of its own. Counting one keeps it from ending with its last call.
        (Turn!.RunningHandlers, Turn.Seen) = (1, turns.Version);
        Turn.TryMove(CallPhase.Queued, CallPhase.Running);
        order.Begin(Turn, turns.Begin(Request, shared.Time.GetUtcNow(), CancellationToken.None));
        StartCalls(context, _holder);
    }

    /// <summary>Replies to a call whose handler has returned.</summary>
    public void Reply(GrainTurnCall call)
    {
        var (calls, result) = (_holder!.Calls, call.Result);
        var participant = new Participant
        {
            Kind = Grain.Kind,
            Identity = Grain.Identity,
            Host = shared.State.Address,
            Hold = _holder.Id,
            Calls = 1,
            MayWrite = !call.Handler.IsReadOnly,
        };
        var reply = calls.Remove(call).Reply(result, call.Turn!, participant);
        calls.Record(call, reply);
        _holder.EndCall(shared.NowMs);
        if (result.Error is { } error && reply.Transaction.Health != AttemptHealth.Conflict)
            shared.FaultLog.Threw(Grain.Kind, Grain.Identity, call.Request.MessageType, error, call.Trace);
        call.Trace?.End(result.Failure);
        call.Trace = null;
        call.Answer(new CallResponse(reply, null));
    }

    /// <summary>Takes all steps that the phases of the holds allow.</summary>
    public void Advance(IContext context)
    {
        DropEnded();
        if (_holder is { } holder)
        {
            if (holder.Phase == HoldPhase.Open && MustYield(holder)) Node.Attempts.Abort(holder.Context.Attempt);
            if (holder.Phase == HoldPhase.Ended) Release(context, holder);
            else StartCalls(context, holder);
        }

        if (Turn is not null || _waiting.Count == 0) return;
        Turn = new GrainTurnCall(Request, Request.Handler!, null, shared.NowMs, shared.Options.RequestTimeout) { Answered = LoseQueuedTurn };
        actor.Admit(context, Turn, default);
    }

    /// <summary>Ends all holds, because the activation ends. The actor fails the calls that run.</summary>
    public void EndAll(Failure failure)
    {
        _holder?.Result?.Notifications?.ReportLoss();
        Turn?.Complete(TurnResult.Of(failure));
        foreach (var hold in _holder is null ? _waiting : _waiting.Append(_holder))
        {
            Node.Attempts.Abort(hold.Context.Attempt);
            Forget(hold, Aborted);
            foreach (var (_, scope) in hold.Calls.Running) Node.Release(hold.Context.Attempt, scope.Close());
        }

        foreach (var read in _reads ?? []) read.Call.Answer(CallResponse.Of(failure));
        _waiting.Clear();
        (_holder, _reads) = (null, null);
    }

    /// <summary>Computes the log command of a hold that was just sealed. This is safe from any thread.</summary>
    public void CompleteTurn(Hold hold)
    {
        if (hold.MayCommit) code.Post(_ => hold.CompleteSeal(EndTurn(hold)), null);
        else hold.CompleteSeal(Unchanged(hold));
    }

    CommitReply EndTurn(Hold hold)
    {
        if (hold.Turn!.Turn!.HasEnded) return NotSealed;
        var result = hold.Result = turns.End(Request, hold.Turn.Turn, Request.Message);
        if (result.Error is { } error) shared.FaultLog.Threw(Grain.Kind, Grain.Identity, Name, error);
        if (result.Failure is not null) return new CommitReply { Rejection = result.Failure };
        return result.ChangesSomething ? new CommitReply { Turn = commits.EntryOf(result with { ReplyType = "" }) } : Unchanged(hold);
    }

    CommitReply Unchanged(Hold hold) => new()
    {
        Turn =
            new() { Kind = Grain.Kind, Identity = Grain.Identity, Epoch = Grain.Epoch.ToMessage(), BaseVersion = hold.Turn!.Seen, OnlyInTerm = true },
    };

    Hold HoldOf(GrainCall call)
    {
        var context = call.Transaction;
        if (_holder?.Context.Attempt == context.Attempt) return _holder;
        var older = 0;
        while (older < _waiting.Count && _waiting[older].Context.IsOlderThan(context)) older++;
        if (older < _waiting.Count && _waiting[older].Context.Attempt == context.Attempt) return _waiting[older];
        var hold = new Hold(Node.Caller.DrawNumber(), context, Node.ExpiryOf(call), this);
        _waiting.Insert(older, hold);
        Node.Attempts.Add(hold);
        return hold;
    }

    void Queue(Hold hold, GrainTurnCall call)
    {
        if (WhyNot(hold, call) is { } failure) Reject(call, failure);
        else if (hold.TryBeginCall(shared.NowMs)) hold.Calls.Add(call);
        else Reject(call, Aborted);
    }

    Failure? WhyNot(Hold hold, GrainTurnCall call)
    {
        if (hold != _holder && _waiting.Count > order.Capacity) return Full();
        if (hold.Calls.Bytes > TransactionLimits.RetainedBytes)
            return TransactionFailures.Invalid($"a transaction's calls to one grain can have at most {TransactionLimits.RetainedBytes} bytes");
        return order.Writer is { } plain && plain != Turn && order.IsWaitingFor(plain, call)
            ? TransactionFailures.Invalid(
                $"{Grain.Kind}/{Grain.Identity} cannot join a transaction that its own turn waits for; mark {plain.Handler.Key} with [Transaction]")
            : null;
    }

    bool MustYield(Hold holder) =>
        _waiting.Find(static waiter => !waiter.Context.HoldsNothing)?.Context.IsOlderThan(holder.Context) == true
        || (holder.Calls.Running.Count == 0 && (_waiting.Count + order.Waiting > 0 || actor.HasReadySegments) && holder.IsStalled(shared.NowMs));

    /// <summary>Calls run one at a time, as they do outside a transaction, unless a running one waits for them.</summary>
    void StartCalls(IContext context, Hold holder)
    {
        var (calls, work) = (holder.Calls, Turn!.Turn!.Work);
        for (var i = 0; i < calls.Queued.Count; i++)
        {
            if (calls.Running.Count > 0 && !order.IsWaitingFor(Turn, calls.Queued[i])) continue;
            var call = calls.Queued[i];
            calls.Queued.RemoveAt(i--);
            var envelope = call.Request.Call!;
            var scope = new TransactionScope(Node, envelope.Transaction, holder.ExpiresMs);
            if (calls.Running.Count == 0 && Prepare(work, envelope) is { } failure) call.TryDrop(failure);
            calls.Running.Add((call, scope));
            actor.Join(context, call, Turn, scope);
            shared.Awaiting?.Invoke(call.WaitForResultAsync());
            call.ContinueAfterHandler(this);
        }
    }

    /// <summary>Adds a reminder's tick to the turn. Only the first call of a transaction can have one.</summary>
    /// <returns>Why the call cannot run, or null.</returns>
    Failure? Prepare(TurnWork work, GrainCall call)
    {
        if (work.Effects is { DeleteState: true })
            return TransactionFailures.Invalid($"{Grain.Kind}/{Grain.Identity} cannot be called after the same transaction has deleted its state");
        if (call.Tick is not { } tick) return null;
        work.Effects = new TurnEffects { Tick = tick };
        return work.Basis.Reminders.IsDue(tick) ? null : Failures.NotExecuted(ErrorCode.Conflict, $"reminder '{tick.Name}' is no longer due");
    }

    void Release(IContext context, Hold holder)
    {
        Forget(holder, Aborted);
        foreach (var (call, _) in holder.Calls.Running) call.Deadline?.Cancel();
        if (holder.Calls.Running.Count > 0) return;
        var outcome = holder.Version switch
        {
            null => new TurnOutcome(default, "the outcome of its transaction is unknown, or its state is outdated"),
            > 0 and ulong version when holder.Result is { ChangesSomething: true } result =>
                commits.Conclude(new TurnReport(result) { Applied = (new CommandReply { Version = version }, version) }, Turn!.Seen),
            _ => default,
        };
        if (holder is { Version: > 0, Result.ChangesSomething: false }) holder.Result.Notifications?.Release();
        else if (holder.Version is null) holder.Result?.Notifications?.ReportLoss();
        Turn!.Turn!.Work.Seal();
        order.End(Turn);
        (_holder, Turn) = (null, null);
        actor.Continue(context, outcome);
        var reads = _reads;
        _reads = null;
        for (var i = 0; i < reads?.Count; i++) actor.Admit(context, reads[i].Call, reads[i].Asker);
    }

    /// <summary>Ages do not order plain turns or workers, so a waiter that has stalled gives way, in case it is in a cycle with one.</summary>
    void DropEnded()
    {
        if (_waiting.Count == 0) return;
        var nowMs = shared.NowMs;
        for (var i = _waiting.Count - 1; i >= 0; i--)
        {
            var waiter = _waiting[i];
            if (waiter is { Phase: HoldPhase.Open, Context.HoldsNothing: false } && waiter.IsStalled(nowMs))
                Node.Attempts.Abort(waiter.Context.Attempt);
            if (waiter.Phase != HoldPhase.Ended) continue;
            _waiting.RemoveAt(i);
            Forget(waiter, Aborted);
        }
    }

    /// <summary>Fails the waiters, because the activation's queue had no capacity for their turn.</summary>
    void LoseQueuedTurn()
    {
        foreach (var waiter in _waiting) Forget(waiter, Full());
        _waiting.Clear();
        Turn = null;
    }

    void Forget(Hold hold, Failure failure)
    {
        Node.Attempts.Remove(hold);
        hold.CompleteSeal(NotSealed);
        foreach (var call in hold.Calls.Queued) Reject(call, failure);
        hold.Calls.Queued.Clear();
    }

    static void Reject(GrainTurnCall call, Failure failure)
    {
        var health = TransactionFailures.IsRetryable(failure) ? AttemptHealth.Conflict : AttemptHealth.Invalid;
        var report = new TransactionReport { CallFailure = failure, FirstFailure = failure, Health = health };
        call.Answer(new CallResponse(new GrainReply { Transaction = report }, null));
    }

    Failure Full() => Failures.NotExecuted(
        ErrorCode.Overloaded, $"the queue of {Grain.Kind}/{Grain.Identity} is full ({order.Capacity} messages); retry later or raise MaxWaiting");
}
