using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>
/// The transactions that hold an activation or wait for it. The holder has one long turn, which all its calls join. Conflicts follow the wound-wait
/// rule: a waiter that is not about to expire aborts a younger holder that is not committing yet.
/// Only the actor uses this class, except where a member says otherwise.
/// </summary>
sealed class ActivationHolds(NodeTransactions node, CallDispatcher calls) : TransactionQueue
{
    static readonly Failure Aborted = TransactionFailures.Conflict("it lost a conflict, or waited for too long");
    static readonly CommitReply NotSealed = new() { Rejection = Aborted };

    /// <summary>The holds that wait, oldest first.</summary>
    readonly List<Hold> _waiting = [];

    Batch? _turn;
    Hold? _holder;

    /// <summary>The number of holders since the oldest waiter last got the grain.</summary>
    int _overtakes;

    /// <summary>For how long the next turn is kept for the retry of an attempt that was aborted to break a cycle.</summary>
    long _reserveMs;

    /// <summary>When the holder got the grain, and for how long the previous one had it.</summary>
    long _grantedMs;
    long _lastHoldMs;

    ReplicatedGrain Grain => calls.Turns.Grain;

    long NowMs => calls.Services.NowMs;

    /// <summary>Makes the actor call <see cref="Advance"/>. This is safe from any thread.</summary>
    public void Wake() => calls.Post(Advance);

    public override void Admit(Invocation call)
    {
        var envelope = call.Request.Call ?? throw new InvalidOperationException("A call in a transaction must have an envelope.");
        var hold = HoldOf(envelope);
        var rejection = WhyNot(hold, call) ?? (hold.TryBeginCall(NowMs, envelope.Message.Length) ? null : Aborted);
        call.Transaction = new TransactionPart(node, rejection is null ? hold : null);
        if (rejection is not null) calls.Replies.Reject(call, rejection);
        else if (hold == _holder) calls.Nest(call);
        else hold.Queued.Add(call);

        if (hold != _holder && hold.Queued.Count == 0) hold.End(HoldPhase.Open, 0);
        Advance();
        if (hold.Queued.Count > 0) calls.NoteWaiting(call);
    }

    public override void Grant(Batch turn)
    {
        _turn = turn;
        DropEnded();
        if (_waiting.Count > 0) ChooseHolder(turn);
        else ReleaseAfterReservation(turn);
        _reserveMs = 0;
    }

    public override void Advance()
    {
        DropEnded();
        if (_turn is { } turn && _holder is { } holder) AdvanceHolder(turn, holder);
        else if (_turn is not null && _waiting.Count > 0) ChooseHolder(_turn);

        if (_turn is not null || Position is not null || calls.HasEnded) return;
        if (_waiting.Count > 0)
        {
            calls.Scheduler.Enqueue(this);
            calls.Continue();
        }
        else if (calls.Transactions == this)
        {
            calls.Transactions = null;
        }
    }

    /// <summary>A plain call cannot be aborted, so the transaction is. Its retry goes first, or the next plain call could block it again.</summary>
    public override void BreakCycle(ulong attempt)
    {
        if (_turn is not null || _waiting.Find(waiter => waiter.Context.Attempt == attempt) is not { } victim) return;
        _reserveMs = Math.Min(TransactionLimits.ReservedMs + (2 * AgeMsOf(victim)), victim.Context.PatienceMs);
        calls.Scheduler.Enqueue(this, atFront: true);
        node.Attempts.Abort(attempt);
    }

    public override void EndAll(Failure failure)
    {
        _turn?.Changes.Notifications?.ReportLoss();
        if (_holder is { } holder)
        {
            node.Attempts.Abort(holder.Context.Attempt);
            Forget(holder);
        }

        // A waiter has used nothing of this activation, so its calls go to the next one, like those that arrive after the end.
        foreach (var waiter in _waiting)
        {
            if (waiter.Phase == HoldPhase.Open)
                foreach (var call in waiter.Queued) calls.Replies.Abort(call, failure);
            waiter.End(HoldPhase.Open, 0);
            Forget(waiter);
        }

        _waiting.Clear();
    }

    /// <summary>Computes the log command of a hold that was just sealed. This is safe from any thread.</summary>
    public void Seal(Hold hold, Batch turn, bool mayCommit)
    {
        turn.BlocksReads = mayCommit;
        if (mayCommit) calls.Runner.Seal(turn, changes => hold.CompleteSeal(CommandOf(turn, changes)));
        else hold.CompleteSeal(CommandOf(turn, TurnResult.Nothing));
    }

    CommitReply CommandOf(Batch turn, TurnResult? changes)
    {
        if (changes is null) return NotSealed;
        if (changes.Failure is not null) return new CommitReply { Rejection = changes.Failure };
        if (changes.ChangesSomething) return new CommitReply { Turn = calls.Commits.EntryOf(changes) };
        var check = new GrainCommand
        {
            Kind = Grain.Kind,
            Identity = Grain.Identity,
            Epoch = Grain.Epoch.ToMessage(),
            BaseVersion = turn.Seen,
            OnlyInTerm = true,
        };
        return new CommitReply { Turn = check };
    }

    Hold HoldOf(GrainCall call)
    {
        var context = call.Transaction;
        if (_holder?.Context.Attempt == context.Attempt) return _holder;
        var older = 0;
        while (older < _waiting.Count && _waiting[older].Context.IsOlderThan(context)) older++;
        if (older < _waiting.Count && _waiting[older].Context.Attempt == context.Attempt) return _waiting[older];
        var hold = new Hold(node.Caller.DrawNumber(), context, node.ExpiryOf(call), this);
        _waiting.Insert(older, hold);
        node.Attempts.Add(hold);
        return hold;
    }

    Failure? WhyNot(Hold hold, Invocation call)
    {
        var scheduler = calls.Scheduler;
        if (hold != _holder && _waiting.Count > scheduler.Capacity) return calls.Replies.QueueFull();
        if (hold.Bytes > TransactionLimits.RetainedBytes)
            return TransactionFailures.Invalid($"a transaction's calls to one grain can have at most {TransactionLimits.RetainedBytes} bytes");
        if (scheduler.ParentOf(call) is not { } parent) return null;

        // Holding the grain would keep the method that waits for this call from resuming.
        var waiting = _turn is null && scheduler.IsCallback(call) ? scheduler.Writer?.Calls[0] : null;
        if (scheduler.Interleaved?.Find(parent) is { Turn.RunsBlock: true } suspended) waiting = suspended;
        return waiting is null ? null : TransactionFailures.Invalid(
            $"{Grain.Kind}/{Grain.Identity} cannot join a transaction that its own turn waits for; mark {waiting.Handler.Key} with [Transaction]");
    }

    void ChooseHolder(Batch turn)
    {
        // A waiter that holds other grains goes first, because it blocks those too, and a new transaction would often deadlock with it.
        var oldest = Math.Max(0, _waiting.FindIndex(waiter => !IsTooLate(waiter)));
        var next = _overtakes < TransactionLimits.Overtakes ? Math.Max(oldest, _waiting.FindIndex(HasPriority)) : oldest;
        _overtakes = next == oldest ? 0 : _overtakes + 1;
        _grantedMs = NowMs;
        var holder = _holder = _waiting[next];
        _waiting.RemoveAt(next);
        holder.Turn = turn;
        foreach (var call in holder.Queued) calls.Nest(call);
        holder.Queued.Clear();
        WatchForCycles(holder);
    }

    bool HasPriority(Hold waiter) => !waiter.Context.HoldsNothing && !IsTooLate(waiter);

    bool IsTooLate(Hold waiter) => QueuePace.IsTooLate(AgeMsOf(waiter), waiter.ExpiresMs - NowMs, _lastHoldMs);

    long AgeMsOf(Hold hold) => Math.Max(0, calls.Services.Time.GetUtcNow().UtcTicks - hold.Context.BeganTicks) / TimeSpan.TicksPerMillisecond;

    void ReleaseAfterReservation(Batch turn) => calls.PostAfter(TimeSpan.FromMilliseconds(_reserveMs), () =>
    {
        if (_turn == turn && _holder is null) Release(turn, CommitReport.Empty);
        Advance();
    });

    void AdvanceHolder(Batch turn, Hold holder)
    {
        if (holder.Phase == HoldPhase.Open && MustYield(holder)) node.Attempts.Abort(holder.Context.Attempt);
        if (holder.Phase == HoldPhase.Open) WatchForCycles(holder);
        if (holder.Phase != HoldPhase.Ended) return;

        Forget(holder);
        if (holder.IsIdle)
        {
            _lastHoldMs = NowMs - _grantedMs;
            Release(turn, ReportOf(turn, holder.Version));
        }
        else if (turn.Stack is { } stack)
        {
            foreach (var call in stack.Waiting.ToList()) calls.Replies.Reject(call, Aborted);
            foreach (var call in stack.Members) call.Deadline?.Cancel();
        }
    }

    bool MustYield(Hold holder)
    {
        if (_waiting.Find(HasPriority)?.Context.IsOlderThan(holder.Context) == true) return true;
        var isContended = _waiting.Count + calls.Scheduler.Waiting > 0 || calls.Scheduler.Interleaved?.HasReady == true;
        return isContended && holder.IsIdle && holder.IsStalled(NowMs);
    }

    /// <summary>Ages do not order plain turns, so a holder that blocks one finds out whether its own transaction waits for that turn.</summary>
    void WatchForCycles(Hold holder)
    {
        if (holder.IsWatched || (calls.Scheduler.Waiting == 0 && calls.Scheduler.Interleaved is null)) return;
        holder.IsWatched = WaitForGraph.BlockedIn(calls, null).Any();
        if (holder.IsWatched) SearchAfter(holder, TransactionLimits.FirstSearchMs);
    }

    void SearchAfter(Hold holder, int delayMs) => calls.PostAfter(TimeSpan.FromMilliseconds(delayMs), () => _ = SearchAsync(holder, delayMs));

    async Task SearchAsync(Hold holder, int delayMs)
    {
        if (holder.Phase != HoldPhase.Open) return;
        var search = new CycleSearch(null, [.. WaitForGraph.BlockedIn(calls, null).Select(WaitForGraph.ChainOf)]);
        await calls.Services.WaitForGraph.RunAsync(search, () => holder.Phase == HoldPhase.Open, holder.Context.Attempt).ConfigureAwait(false);
        SearchAfter(holder, Math.Min(2 * delayMs, GrainLimits.DeadlockCheckMs));
    }

    static CommitReport ReportOf(Batch turn, ulong? version) => version switch
    {
        null => new() { Failure = Failures.Unknown(ErrorCode.StaleEpoch, "the outcome of its transaction is unknown, or its state is outdated") },
        0 => new() { Failure = Aborted },
        { } committed when turn.Changes.ChangesSomething => new() { Applied = (new CommandReply { Version = committed }, committed) },
        _ => CommitReport.Empty,
    };

    void Release(Batch turn, CommitReport report)
    {
        _holder = null;
        _turn = null;
        turn.TrySetReport(report);
        calls.Conclude(turn);
    }

    /// <summary>A waiter that has stalled is aborted, in case it is in a cycle that no search can see.</summary>
    void DropEnded()
    {
        var nowMs = NowMs;
        for (var i = _waiting.Count - 1; i >= 0; i--)
        {
            var waiter = _waiting[i];
            if (waiter.Phase == HoldPhase.Open && !waiter.Context.HoldsNothing && waiter.IsStalled(nowMs))
                node.Attempts.Abort(waiter.Context.Attempt);
            if (waiter.Phase != HoldPhase.Ended) continue;
            _waiting.RemoveAt(i);
            Forget(waiter);
        }
    }

    void Forget(Hold hold)
    {
        node.Attempts.Remove(hold);
        hold.CompleteSeal(NotSealed);
        foreach (var call in hold.Queued) calls.Replies.Reject(call, Aborted);
        hold.Queued.Clear();
    }
}
