using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Runs all handlers of an activation, in its context. It also serializes their replies and changes there, because that executes application code.
/// Invariant: a turn ends only when all calls that joined it have returned, so none of them is committed halfway.
/// </summary>
sealed class TurnRunner(GrainTurns turns, CommitPipeline commits, ExecutionServices services)
{
    public ActivationContext Context { get; } = new(turns.Grain, services);

    ReplicatedGrain Grain => turns.Grain;

    /// <summary>Runs the turns of a batch, and then passes it to the commit pipeline.</summary>
    public void Start(Batch batch)
    {
        if (services.Starts.CloseIfBehind()) batch.PostedMs = services.NowMs;
        Context.Post(new BatchStart(this, batch));
    }

    /// <summary>Continues the turn of a group's suspended call in its own batch. The handler may have returned meanwhile.</summary>
    public void HandOver(Batch group, Batch rest) => Context.PostOutsideTurn(
        _ =>
        {
            group.Successor = rest;
            rest.Current = group.Suspended;
            Advance(rest);
        });

    /// <summary>Runs a call within the open turn of a batch. If that turn has ended by then, the call does not start.</summary>
    public void StartNested(Batch batch, Invocation call, Action ended) => Context.PostOutsideTurn(_ => _ = RunNestedAsync(batch, call, ended));

    /// <summary>Ends the turn of a transaction, and reports its changes, or null if it was abandoned.</summary>
    public void Seal(Batch batch, Action<TurnResult?> sealedWith) => Context.PostOutsideTurn(
        _ =>
        {
            const string Name = "a transaction";
            var changes = batch.Work is { HasEnded: false } work ? Complete(work, Name, TurnResult.Nothing) : null;
            if (changes?.Error is { } error) services.FaultLog.Threw(Grain.Kind, Grain.Identity, Name, error);
            if (changes is not null) batch.Add(changes);
            sealedWith(changes);
        });

    /// <summary>Runs the remaining continuations of a reentrant call that has replied.</summary>
    public void Detach(Invocation call) => call.Segments?.Continuations.Detach(code => Context.PostOutsideTurn(
        _ =>
        {
            if (turns.SharedObjects is not { } shared) code();
            else if (shared.RunOutsideTurns(code))
                services.FaultLog.ChangedBetweenTurns(Grain.Kind, Grain.Identity, $"a task that outlived {call.Handler.Key}");
        }));

    /// <summary>Runs turns until one has to wait, or until the batch is complete.</summary>
    void Advance(Batch batch)
    {
        try
        {
            var endsMs = batch.HasCapacity ? services.NowMs + GrainLimits.BatchMs : 0;
            var groupGate = batch.Kind == BatchKind.Group ? NewGroupGate(batch) : null;
            while (TryEndTurn(batch))
            {
                if (NextOf(batch, endsMs) is not { } call)
                {
                    commits.Commit(batch);
                    return;
                }

                if (groupGate is not null) call.Turn.Requests.Hold = groupGate;
                BeginTurn(batch, call);
            }
        }
        catch (Exception e)
        {
            commits.Fail(batch, e);
        }
    }

    /// <summary>Returns the call whose turn is next in a batch, or null if the batch is complete.</summary>
    Invocation? NextOf(Batch batch, long endsMs)
    {
        // Nothing of a discarded batch commits, and no turn may begin from the open turn of a suspended call.
        if (batch.IsDiscarded || batch.Suspended is not null) return null;

        var next = batch.Reached < batch.Calls.Count ? batch.Calls[batch.Reached] : null;
        // The state machine would reject the whole group for one duplicate.
        if (batch.Kind == BatchKind.Group && next is { IsDuplicate: true }) return null;
        // The limits below must not keep a batch from making progress.
        if (batch.Reached == 0) return batch.Calls[batch.Reached++];

        // The replies of the earlier turns wait for the commit, so a batch is bounded in size and in time.
        var isFull = !batch.HasCapacity || services.NowMs >= endsMs;
        if (isFull || !Grain.Options.GroupCommit) return null;

        var last = batch.Calls[batch.Reached - 1];
        // The later calls belong to the next activation.
        if (last is { Result: not null, Turn.EndsActivation: true }) return null;
        // A reentrant call whose await has already completed continues first. A transaction block needs a batch of its own.
        var isReadyAgain = last.Result is null && last.Segments?.Continuations.HasWork == true;
        if (isReadyAgain && !last.Turn.RunsBlock) return last;
        // A message must not overtake the previous one of its sender, which may have failed.
        if (next is null || !next.IsInOrder(last)) return null;

        batch.Reached++;
        return next;
    }

    void BeginTurn(Batch batch, Invocation call)
    {
        var isFirst = call.TryMove(CallPhase.Queued, CallPhase.Running);
        if (call.Phase != CallPhase.Running) return;
        var work = batch.Work = turns.BeginWork(batch.Basis, batch.IsRead);
        if (call.DiscardsChanges) work.Abandon();
        call.Result = SkippedResultOf(call, work, isFirst) ?? (call.IsShed ? ShedResult() : null);
        if (call.Result is not null)
        {
            if (isFirst) call.Return(default);
            work.Seal();
            turns.EndWork(work);
            return;
        }

        batch.Current = call;
        call.Log(services.CallLog, Grain, isFirst ? "starts" : "resumes");
        if (!batch.IsRead) GrainTurns.Consume(call.Request, work);
        if (batch.Kind == BatchKind.Segments) HoldRequests(batch, call);
        Bind(call, work);
        if (call.Segments is not { } segments) StartHandler(batch, call);
        else if (isFirst) StartFirstSegment(batch, call, segments);
        else Resume(segments);
    }

    void StartFirstSegment(Batch batch, Invocation call, Segments segments) => segments.Continuations.Run(_ => StartHandler(batch, call), null);

    /// <summary>Returns the result of a call whose code must not run, or null.</summary>
    static TurnResult? SkippedResultOf(Invocation call, UnitOfWork work, bool isFirst = true)
    {
        if (isFirst && call.Timer is { IsOver: true }) return TurnResult.Nothing;
        if (call.Request.Call?.Tick is { } tick && !work.Basis.Reminders.IsDue(tick))
            return TurnResult.Of(Failures.NotExecuted(ErrorCode.Conflict, $"reminder '{tick.Name}' is no longer due"));
        if (call.Segments?.Claim.IsOutdated == true)
            return TurnResult.Of(Segments.Interrupted(call, "another call was undone by reloading the state, so references into it are outdated"));
        if (call.Transaction is not null && work.DeletesState)
            return TurnResult.Of(TransactionFailures.Invalid(
                $"{work.Grain.Kind}/{work.Grain.Identity} cannot be called after the same transaction has deleted its state"));
        return null;
    }

    TurnResult ShedResult() => TurnResult.Of(Failures.NotExecuted(
        ErrorCode.Overloaded, $"the node of {Grain.Kind}/{Grain.Identity} has no thread to finish the call in time; retry later or add nodes"));

    /// <summary>A read-only handler within a writing turn gets its own copy of the turn's data.</summary>
    void Bind(Invocation call, UnitOfWork work)
    {
        call.Turn.Now = services.Time.GetUtcNow();
        call.Turn.RunsConcurrently = work.IsReadOnly && call.Handler.Shape is not { IsStream: true };
        var bound = work;
        if (call.Handler.IsReadOnly && !work.IsReadOnly)
        {
            lock (work) bound = work.ReadOnlyView();
        }

        call.Request.Captured?.BeginTurn();
        bound.Watch(call.Request.Captured);
        call.Turn.Bind(bound, isConfined: call.Segments is not null);
    }

    /// <summary>A task that the handler has not awaited may be using the work. It then finishes that operation, or finds the turn ended.</summary>
    TurnResult Complete(UnitOfWork work, string method, TurnResult reply, GrainRequest? request = null)
    {
        lock (work) return turns.Complete(work, method, reply, request);
    }

    void StartHandler(Batch batch, Invocation call)
    {
        var handler = HandlerOutcome.OfAsync(call.Turn, call.Trace);
        if (handler.IsCompleted) call.Return(handler.Result);
        else _ = AwaitHandlerAsync(batch, call, handler);
    }

    async Task AwaitHandlerAsync(Batch batch, Invocation call, ValueTask<HandlerOutcome> handler)
    {
        // What the handler has awaited can be newer than the caller's proof, and must not be mixed with the state of a superseded activation.
        call.Proof = default;
        try
        {
            call.Return(await handler);
            var open = batch.Successor ?? batch;
            // The segment in which a reentrant method returns is followed by Advance in any case.
            if (call.Segments is null && open.Current == call) Advance(open);
        }
        catch (Exception e)
        {
            commits.Fail(batch, e);
        }
    }

    void Resume(Segments segments)
    {
        try
        {
            segments.Continuations.TryRunNext();
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            services.FaultLog.ThrewUnobserved(Grain.Kind, Grain.Identity, "an async void method", e);
        }
    }

    /// <summary>Ends the open turn if its handler has returned or may yield. Otherwise, it arranges for the turn to continue.</summary>
    bool TryEndTurn(Batch batch)
    {
        if (batch.Current is not { } call || batch.Work is not { } work) return true;
        var canEnd = batch.NestedHandlers == 0 && (call.Outcome is not null || MayYield(batch, call, work));
        if (!canEnd && batch.Kind == BatchKind.Group)
        {
            batch.Suspend();
            return true;
        }

        if (!canEnd)
        {
            KeepTurn(batch, call, work);
            return false;
        }

        batch.Add(call.Segments is { } segments ? EndSegment(call, segments, work) : call.Result = EndCall(call, work));
        // An iterator awaits its calls in a later turn, so they must see what this one has changed.
        if (call.Handler.Shape is { IsStream: true } && batch.Changes.ChangesSomething) HoldRequests(batch, call);
        work.Seal();
        batch.Current = null;
        call.Turn.Bind(null);
        // The turn's requests must reach their own gate before the next turn replaces it.
        if (batch.Kind == BatchKind.Segments) GrainContext.EndSlice();
        return true;
    }

    static bool MayYield(Batch batch, Invocation call, UnitOfWork work) => call.Mode switch
    {
        CallMode.Interleaved => work.Blocks?.HasUndecidedChanges != true,
        CallMode.InterleavedUntilChange => !batch.KeepsTurn && !work.HasChanged(),
        _ => false,
    };

    /// <summary>Lets a reentrant call continue in its open turn. That turn began from committed data, so its requests need no gate.</summary>
    void KeepTurn(Batch batch, Invocation call, UnitOfWork work)
    {
        if (call.Segments is not { } segments || batch.IsDiscarded) return;
        batch.KeepsTurn = true;
        call.Turn.Bind(work);
        batch.OpenGates(isCommitted: true);
        segments.Continuations.WhenReady(() => Context.PostOutsideTurn(ResumeInTurn));

        void ResumeInTurn(object? state)
        {
            if (batch.Current != call) return;
            Resume(segments);
            Advance(batch);
        }
    }

    TurnResult EndCall(Invocation call, UnitOfWork work)
    {
        var reply = ReplyOf(call, work);
        if (!call.DiscardsChanges) return Complete(work, call.Request.MessageType, reply, call.Request);
        if (reply.Failure is not null || !work.HasChanged()) return reply;
        return turns.Failed(
            call.Method, new InvalidOperationException($"{call.Method} changed State, which it cannot store. Make the change in a call instead."));
    }

    TurnResult EndSegment(Invocation call, Segments segments, UnitOfWork work)
    {
        var hasReturned = call.Outcome is not null;
        if (segments.DeletesState && !work.DeletesState) work.ContinueDeletion();
        segments.DeletesState |= work.DeletesState;
        if (segments.DeletesState) work.Effects.Recorded.DeleteState = hasReturned;
        if (hasReturned) segments.Claim.Release();
        else work.Yield(segments.Claim);

        var result = hasReturned
            ? Complete(work, call.Request.MessageType, ReplyOf(call, work), call.Request)
            : Complete(work, call.Method, TurnResult.Nothing);
        if (call.Mode == CallMode.Interleaved) segments.HasChanged |= result.ChangesSomething;
        if (hasReturned || result.Failure is not null) call.Result = result;
        if (result.Failure is not null) call.Turn.Requests.Hold?.Release(isCommitted: false);
        return result;
    }

    TurnResult ReplyOf(Invocation call, UnitOfWork work)
    {
        var outcome = call.Outcome.GetValueOrDefault();
        var reply = ExpectedFailureOf(call, outcome.Error) is { } expected ? TurnResult.Of(expected) : turns.ReplyOf(call.Turn, outcome);
        return call.Turn.Work is { } view && view != work ? Complete(view, call.Method, reply) : reply;
    }

    /// <summary>A handler has not failed if it obeys its caller's cancellation, or if its transaction runs again.</summary>
    Failure? ExpectedFailureOf(Invocation call, Exception? error) => error switch
    {
        OperationCanceledException when call.Deadline?.IsCanceled == true =>
            Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"the call of {Grain.Kind}/{Grain.Identity} was canceled"),
        GrainCallException { Error: ErrorCode.Conflict } conflict when call.Transaction?.HasLost == true => conflict.Failure,
        _ => null,
    };

    async Task RunNestedAsync(Batch batch, Invocation call, Action ended)
    {
        try
        {
            var work = batch.Work ??= turns.BeginWork(batch.Basis);
            if (work.HasEnded || !call.TryMove(CallPhase.Queued, CallPhase.Running)) return;
            batch.NestedHandlers++;
            call.Result = SkippedResultOf(call, work) ?? await RunWithinAsync(call, work);
            if (call.Outcome is null) call.Return(default);
            batch.NestedHandlers--;
            if (batch is { Kind: BatchKind.Transaction, NestedHandlers: 0 })
            {
                lock (work) call.Result = turns.EndCallOfTransaction(work, call.Method, call.Result);
            }

            call.Turn.Bind(null);
            ended();
            if (batch.Current is not null) Advance(batch);
        }
        catch (Exception e)
        {
            commits.Fail(batch, e);
        }
    }

    /// <summary>The reply of a nested call leaves before the commit, because only the turn's own chain sees it.</summary>
    async ValueTask<TurnResult> RunWithinAsync(Invocation call, UnitOfWork work)
    {
        Revision? before = null;
        try
        {
            // Parallel code of the waiting handler may be using the work.
            lock (work)
            {
                if (call.Transaction is not null) GrainTurns.Consume(call.Request, work);
                else if (!call.Handler.IsReadOnly) before = work.Save();
                Bind(call, work);
            }
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return turns.Failed(call.Method, e);
        }

        call.Return(await HandlerOutcome.OfAsync(call.Turn, call.Trace));
        var reply = ReplyOf(call, work);
        if (before is not { } revision) return reply;
        lock (work)
        {
            var hasChanged = work.HasChangedSince(revision);
            // The fields of an in-memory grain cannot be compared.
            if (hasChanged || Grain is InMemoryGrain) call.JoinedDepth = DepthIn(call);
            return EndCallback(work, hasChanged, reply);
        }
    }

    /// <summary>Returns the position, from 1, of this grain's outermost turn in the chain of a callback.</summary>
    uint DepthIn(Invocation callback) =>
        1 + (uint)(callback.Request.Call?.Chain ?? []).TakeWhile(turn => turn.Identity != Grain.Identity || turn.Kind != Grain.Kind).Count();

    /// <summary>The caller may catch a failure and continue, but what the callback changed before it failed must not be committed.</summary>
    static TurnResult EndCallback(UnitOfWork work, bool hasChanged, TurnResult reply)
    {
        if (reply.Failure is not { } failure || !hasChanged) return reply with { WroteNothing = false };
        if (work.Kept is { } kept && !work.HasChangedSince(kept)) return reply with { Failure = CommittedFailure.AfterChanges(failure) };
        work.Fault = reply.Error ?? new InvalidOperationException(failure.Message);
        return reply;
    }

    void HoldRequests(Batch batch, Invocation call) =>
        call.Turn.Requests.Hold = batch.AddGate(new RequestHold(static () => { }, services.Scheduler.Schedule));

    /// <summary>A handler that blocks on its own request would wait for a commit that waits for the handler.</summary>
    RequestHold NewGroupGate(Batch batch)
    {
        var isWatched = false;
        return batch.AddGate(new RequestHold(Watch, services.Scheduler.Schedule));

        void Watch()
        {
            if (batch.Current is null || Interlocked.Exchange(ref isWatched, true)) return;
            services.Deadlines.After(TimeSpan.FromMilliseconds(GrainLimits.BlockedBatchMs)).UnsafeRegister(_ => DiscardBlocked(batch), null);
        }
    }

    void DiscardBlocked(Batch batch)
    {
        if (batch.Current is { } call && batch.TryDiscard()) services.BatchExclusions.Exclude(Grain.Kind, call.Handler.Key);
    }

    /// <summary>Returns whether a batch has to wait at the node's gate, which then calls <paramref name="resume"/>.</summary>
    bool WaitsAtGate(Batch batch, Action resume)
    {
        if (batch.Calls is not [{ IsNewWork: true } call, ..]) return false;
        services.Starts.Add(call, batch.PostedMs ?? services.NowMs, resume);
        return true;
    }

    sealed class BatchStart(TurnRunner runner, Batch batch) : ActivationContext.WorkItem
    {
        bool _hasPassedGate;

        public override bool TryPostpone(Action resume)
        {
            if (_hasPassedGate) return false;
            _hasPassedGate = true;
            return runner.WaitsAtGate(batch, resume);
        }

        public override void Run() => runner.Advance(batch);
    }
}
