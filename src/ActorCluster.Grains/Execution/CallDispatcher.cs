using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Takes the calls of one activation through their stages: the scheduler admits them, the runner executes them, the pipeline commits them, and they
/// get their replies. It runs in the mailbox.
/// Invariant: the mailbox waits neither for application code nor for the log. So retries join their originals, and limits, deadlines and
/// cancellations apply, however slow a handler or a commit is.
/// </summary>
sealed class CallDispatcher
{
    /// <summary>Reads whose confirmation saw a version that the writer may be about to report as its own.</summary>
    List<Batch>? _unconfirmed;

    /// <summary>The size of the next batch. It follows what the last one had capacity for, so that few calls lose their turn again.</summary>
    int _batchSize = GrainLimits.TurnsPerBatch;

    /// <summary>Segments and queued calls alternate.</summary>
    bool _prefersSegments;

    bool _mustContinue;

    public CallDispatcher(Activation activation, GrainTurns turns, IGrainLog log, IActivationActor actor, ExecutionServices services)
    {
        Activation = turns.Activation = activation;
        Turns = turns;
        Actor = actor;
        Services = services;
        Scheduler = new TurnScheduler(turns.Grain, turns.Grain.Options.MaxWaiting ?? services.Options.MaxWaiting);
        Commits = new CommitPipeline(activation, turns, log, actor, services);
        Runner = new TurnRunner(turns, Commits, services);
        RecentReplies = (log as WorkerLog)?.Replies;
    }

    public Activation Activation { get; }

    public GrainTurns Turns { get; }

    public IActivationActor Actor { get; }

    public ExecutionServices Services { get; }

    public TurnScheduler Scheduler { get; }

    public CommitPipeline Commits { get; }

    public TurnRunner Runner { get; }

    /// <summary>Gets or sets the transactions that hold the grain or wait for it, or null.</summary>
    public TransactionQueue? Transactions { get; set; }

    /// <summary>Gets or sets the detector, which exists while calls of other turns are blocked here.</summary>
    public DeadlockDetector? Deadlocks { get; set; }

    public BackgroundTasks? Background { get; set; }

    /// <summary>Gets or sets the replies that <see cref="Duplicates"/> keeps, or null.</summary>
    public RecentReplies? RecentReplies { get; set; }

    /// <summary>Gets the last replies of the grain's pure getters, or null.</summary>
    public KeptReplies? KeptReplies { get; private set; }

    /// <summary>Gets what lets an in-memory grain outlast its leader, or null for any other grain.</summary>
    public Survivor? Survivor { get; init; }

    /// <summary>Gets what ends the activation after the calls that have started, or null.</summary>
    public Retirement? Retirement { get; private set; }

    /// <summary>Gets or sets whether the activation has ended, so that nothing starts anymore.</summary>
    public bool HasEnded { get; set; }

    public Replies Replies => new(this);

    public DuplicateCalls Duplicates => new(this);

    public Interleaving Interleaving => new(this);

    public PlannedTransfers Transfers => new(this);

    bool HoldsCalls => Retirement is { HoldsCalls: true };

    GrainKindOptions Options => Turns.Grain.Options;

    /// <summary>Runs code in the mailbox. This is safe from any thread.</summary>
    public void Post(Action action) => Actor.Post(new MailboxAction(action));

    public void PostAfter(TimeSpan delay, Action action) => Services.After(delay, () => Post(action));

    /// <summary>Ends the activation after the writing calls that have started, and also the reads if the grain requested it.</summary>
    public void Retire(Retire request)
    {
        // Reads can postpone the grain's own request, but not a move.
        var overrides = Retirement is { IsVoluntary: true } && request.Why != DeactivationReason.Requested;
        if (Retirement is null || overrides) Retirement = new(this, request);
        ContinueLater();
    }

    /// <summary>Has <see cref="Continue"/> run after the current message, for a caller that is in the middle of a change.</summary>
    public void ContinueLater() => _mustContinue = true;

    /// <summary>Does what was put off until the end of the current message.</summary>
    public void EndMessage()
    {
        while (_mustContinue)
        {
            _mustContinue = false;
            Continue();
        }
    }

    public void Admit(Invocation call)
    {
        call.Arrive(Services.NowMs);
        if (Duplicates.TryHandle(call)) return;
        if (call is { Retried.Work: var work, Request.Call: { } envelope }
            && Services.Crashes.Check(work, envelope, ErrorCode.GrainFailed) is { } crash)
        {
            call.Reply(CallResponse.Of(crash));
            return;
        }

        Scheduler.Remember(call);
        if (call.Mode == CallMode.JoinsTransaction)
        {
            (Transactions ??= Services.Transactions.NewQueue(this)).Admit(call);
            return;
        }

        // Calls whose callers have stopped waiting must not cause a new one to be rejected.
        while (Scheduler.Waiting >= Scheduler.Capacity && Scheduler.Next is Invocation oldest && oldest.HasExpired(Services.NowMs))
            Replies.Expire(oldest);
        Follow(Scheduler.Decide(call), call);
    }

    /// <summary>Queues a callback or a transaction's call within the writing turn.</summary>
    public void Nest(Invocation call)
    {
        var stack = Scheduler.Stack ?? throw new InvalidOperationException($"{Activation.Address} has no turn that {call.Method} could join.");
        var parent = Scheduler.ParentOf(call);
        if (Options.Callbacks == CallbackMode.Rejected && stack.IsRunning(parent)) Replies.RejectCallback(call);
        else if (stack.WaitingCount >= Math.Max(Scheduler.Capacity, Services.Options.MaxWaiting)) Replies.Reject(call, Replies.QueueFull());
        else stack.Add(call, parent);
        Continue();
        if (call.Position is not null) NoteWaiting(call);
    }

    /// <summary>Starts everything that may run now.</summary>
    public void Continue()
    {
        if (HasEnded) return;
        if (Scheduler.Writer is { Stack: { } stack } open) StartNested(open, stack);
        if (Scheduler.Writer is not null) return;

        ConcludeUnconfirmed();
        Retirement?.Advance();

        while (!HasEnded && Scheduler.Writer is null && Survivor?.IsOrphaned != true)
        {
            // A retiring activation starts only what its running reads wait for.
            var next = HoldsCalls ? Scheduler.Queue.FirstOrDefault(IsCallbackOfRead) : Scheduler.Next;
            // A read does not take the writer's place, so it cannot starve the segments.
            var segmentsGoFirst = next is null || (_prefersSegments && next is not Invocation { Mode: CallMode.Read });
            if (segmentsGoFirst && Scheduler.Interleaved is { HasReady: true } interleaved) StartSegments(interleaved);
            else if (next is null) return;
            else StartQueued(next);
        }
    }

    /// <summary>Replies to the calls of a batch whose report is complete, and starts what waited for it.</summary>
    public void Conclude(Batch batch)
    {
        if (batch.IsRead && batch.Report.Read?.Version > Turns.Version && Scheduler.Writer is not null)
        {
            (_unconfirmed ??= []).Add(batch);
            return;
        }

        var outcome = Commits.Conclude(batch);
        if (batch.Suspended is null) batch.Work?.Seal();
        if (!batch.IsRead) EndWriter(batch);
        Survivor?.FollowCollections();
        // The suspended call keeps the writer's place. If the earlier turns have not committed, it ends with the activation below.
        var rest = HasEnded ? null : batch.SplitOff(Turns);
        if (rest is not null) Begin(rest);
        // A single call that was not reached has the reply of its earlier attempt.
        var reached = batch.Kind == BatchKind.Single ? 1 : batch.Reached;
        for (var i = batch.Calls.Count - 1; i >= reached; i--)
            if (batch.Calls[i] != batch.Suspended) Requeue(batch.Calls[i]);
        for (var i = 0; i < reached; i++) ConcludeCall(batch.Calls[i], batch, outcome);
        if (batch.Calls.Count > 1) _batchSize = Math.Clamp(2 * reached, reached == batch.Calls.Count ? _batchSize : 2, GrainLimits.TurnsPerBatch);

        if (batch.Calls is [{ Request.Origin: CallOrigin.Lifecycle, Result: { } result }] && CallResponse.Of(result).Reply.Failure is { } cause)
            Actor.End(DeactivationReason.Failed, cause.Message, cause);
        else if (outcome.Ends is { } reason)
            Actor.End(outcome.Why, reason);
        if (batch.Stack is { } stack) Readmit(stack);
        if (rest is not null && !HasEnded) ContinueAlone(batch, rest);
        if (!batch.IsRead) Continue();
    }

    /// <summary>Has the mailbox handle a call whose deadline has passed. This is safe from any thread.</summary>
    public void ReportLate(Invocation call, Lateness lateness)
    {
        if (call.Phase is CallPhase.Queued or CallPhase.Running) Post(() => new LateCalls(this).Handle(call, lateness));
    }

    /// <summary>Logs why a call waits, and watches for a deadlock if other turns wait for the call.</summary>
    public void NoteWaiting(Invocation call)
    {
        if (Services.CallLog.IsEnabled && Scheduler.Writer is { } writer)
            call.Log(Services.CallLog, Turns.Grain, $"waits for {writer.Describe()}; the queue has {Scheduler.Waiting} calls");
        if (!call.HasChain) return;
        Deadlocks ??= DeadlockDetector.Start(this);
        if (call.Mode != CallMode.JoinsTransaction) Transactions?.Advance();
    }

    void ContinueAlone(Batch group, Batch rest)
    {
        new BatchRules(this).Report(rest.Calls[0], "it suspends at an await");
        Runner.HandOver(group, rest);
        ConcludeUnconfirmed();
    }

    void ConcludeUnconfirmed()
    {
        var reads = _unconfirmed;
        _unconfirmed = null;
        for (var i = 0; i < reads?.Count && !HasEnded; i++) Conclude(reads[i]);
    }

    bool IsCallbackOfRead(Waiter waiter) => Retirement?.IsCallbackOfRead(waiter) == true;

    void Follow(Admission admission, Invocation call)
    {
        // The call goes to the next activation, unless a call that has started may be waiting for it.
        var isHeld = HoldsCalls && !IsCallbackOfRead(call);
        if (isHeld && Scheduler.Writer is null && admission is Admission.Start or Admission.Interleave) admission = Admission.Wait;
        switch (admission)
        {
            case Admission.Start:
                StartAlone(call);
                break;
            case Admission.Nest:
                Nest(call);
                break;
            case Admission.Interleave:
                Interleaving.Admit(call);
                break;
            case Admission.Wait:
                Scheduler.Enqueue(call);
                if (Scheduler.Waiting > Scheduler.Capacity) Replies.Displace(Scheduler.Queue.OfType<Invocation>().First());
                NoteWaiting(call);
                if (IsCallbackOfRead(call)) ContinueLater();
                break;
            case Admission.TurnEnded:
                Replies.Reject(call, Replies.TurnEnded());
                break;
            case Admission.Full:
                Replies.Reject(call, Replies.QueueFull());
                break;
            case Admission.TooLate:
                Replies.Reject(call, Replies.CannotFinish());
                break;
        }
    }

    void StartQueued(Waiter next)
    {
        _prefersSegments = true;
        if (next is TransactionQueue transactions)
        {
            var turn = new Batch(BatchKind.Transaction, [], Turns) { KeepsTurn = true };
            Scheduler.Dequeue(next);
            Scheduler.Begin(turn);
            transactions.Grant(turn);
        }
        else if (next is Invocation call)
        {
            var nowMs = Services.NowMs;
            if (call.HasExpired(nowMs)) Replies.Expire(call);
            else if (Scheduler.IsTooLate(call, nowMs)) Replies.Reject(call, Replies.CannotFinish());
            else if (!call.IsInOrder(previous: null)) Replies.Reject(call, Replies.NotStarted("the message before it has not committed"));
            else if (call.Mode == CallMode.Interleaved) Interleaving.Admit(call);
            else if (HoldsCalls) StartAlone(call);
            else if (Scheduler.Waiting > 1 && new BatchRules(this).Select(_batchSize) is { Count: > 1 } group) Start(BatchKind.Group, group);
            else StartAlone(call);
        }
    }

    void StartSegments(InterleavedCalls interleaved)
    {
        _prefersSegments = false;
        // A call that may keep its turn across an await must begin from committed data, so it runs alone.
        var ready = interleaved.Ready.Take(_batchSize).TakeWhile(call => call.Mode == CallMode.Interleaved && !call.Turn.RunsBlock).ToList();
        if (ready.Count == 0) ready.Add(interleaved.Ready.First());
        Start(ready[0].Mode == CallMode.Interleaved ? BatchKind.Segments : BatchKind.Single, ready);
    }

    void StartAlone(Invocation call)
    {
        if (Transfers.Admit(call) is { } deferred)
        {
            Replies.Reject(call, deferred);
            return;
        }

        if (call.Mode == CallMode.InterleavedUntilChange) Interleaving.AdmitDelivery(call);
        Start(BatchKind.Single, [call]);
    }

    void Start(BatchKind kind, IReadOnlyList<Invocation> calls)
    {
        for (var i = 0; i < calls.Count; i++)
        {
            Scheduler.Dequeue(calls[i]);
            if (!calls[i].IsPrepared) calls[i].Prepare(this);
        }

        var batch = new Batch(kind, calls, Turns) { BlocksReads = calls[0].Request.Origin == CallOrigin.Lifecycle };
        Begin(batch);
        if (batch.Single is { MayHaveCommitted: true }) _ = StartUnlessCommittedAsync(batch);
        else if (kind == BatchKind.Group && calls.Any(call => call.MayHaveCommitted)) _ = StartNewCallsAsync(batch);
        else Runner.Start(batch);
    }

    void Begin(Batch batch)
    {
        Scheduler.Begin(batch);
        if (!batch.IsRead) Scheduler.Pace?.Begin(Services.NowMs);
        Services.Scheduler.Watch?.Invoke(batch.ReportedAsync());
    }

    void EndWriter(Batch writer)
    {
        Scheduler.Pace?.End(writer, Services.NowMs);
        Scheduler.End(writer);
    }

    async Task StartNewCallsAsync(Batch batch)
    {
        await Commits.MarkDuplicatesAsync(batch).ConfigureAwait(false);
        Runner.Start(batch);
    }

    async Task StartUnlessCommittedAsync(Batch batch)
    {
        if (await Commits.FindEarlierAttemptAsync(batch.Calls[0].Request).ConfigureAwait(false) is { } earlier) Commits.Report(batch, earlier);
        else Runner.Start(batch);
    }

    void StartNested(Batch writer, CallStack stack)
    {
        while (stack.TakeNext() is { } call)
        {
            if (call.HasExpired(Services.NowMs))
            {
                Replies.Expire(call);
                continue;
            }

            call.Prepare(this);
            stack.Start(call);
            Services.Scheduler.Watch?.Invoke(call.HandlerEndedAsync());
            Runner.StartNested(writer, call, () => Post(() =>
            {
                Replies.Send(call);
                Continue();
            }));
        }
    }

    void ConcludeCall(Invocation call, Batch batch, BatchOutcome outcome)
    {
        if (call.HasReplied) return;
        if (!call.IsOwn) Activation.Used(Services.NowMs);
        // A retry of a committed call has run on a later state. The stored reply replaces the result of that run.
        if (batch.Report.Read?.Stored is not null) call.Result = null;
        var replacement = outcome.Replacement?.Reply.Failure is { } failure ? CallResponse.Of(failure.Clone()) : outcome.Replacement;
        call.HasCommitted = replacement is null && call.Result is { Failure: null };
        if (KeptReplies.MayKeep(call, batch, this)) (KeptReplies ??= new()).Keep(call, this);
        if (call.Segments is { } segments) Interleaving.Conclude(call, segments, replacement);
        else Replies.Send(call, replacement);
    }

    void Requeue(Invocation call)
    {
        if (call.HasReplied) return;
        if (call.Segments is { } segments)
        {
            Scheduler.Interleaved?.MarkReady(call, atFront: true);
            if (segments.Interruption is { } failure) Interleaving.Interrupt(call, failure);
            return;
        }

        call.Unprepare();
        Scheduler.Enqueue(call, atFront: true);
    }

    /// <summary>The callbacks that a turn did not wait for become ordinary calls.</summary>
    void Readmit(CallStack stack)
    {
        foreach (var call in stack.Members.Concat(stack.Waiting).Where(call => !call.HasReplied).ToList())
        {
            Scheduler.Dequeue(call);
            call.Unprepare();
            if (HasEnded) Replies.Reject(call, Replies.TurnEnded());
            else Follow(Scheduler.DecideOwnTurn(call), call);
        }
    }
}
