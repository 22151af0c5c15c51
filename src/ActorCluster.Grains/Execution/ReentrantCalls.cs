using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>
/// The reentrant calls that are in progress in an activation. A suspended call holds nothing. The segments that are ready run as a batch, which
/// takes the place of one writing turn. Only the actor uses this class.
/// </summary>
/// <param name="order">The order of the activation's turns.</param>
/// <param name="turns">Its turns.</param>
/// <param name="commits">Builds and concludes its log entries.</param>
/// <param name="code">Runs its application code.</param>
/// <param name="shared">The node's services.</param>
/// <param name="wake">Sends <see cref="Ready"/> to the actor.</param>
/// <param name="reply">Replies to a call, and logs the failure in its result.</param>
sealed class ReentrantCalls(
    TurnOrder order,
    GrainTurns turns,
    GrainCommits commits,
    ActivationContext code,
    GrainHost.Shared shared,
    Action wake,
    Action<GrainTurnCall, CallResponse, TurnResult?> reply)
{
    readonly Dictionary<GrainTurnCall, ReentrantCall> _calls = [];
    readonly List<(GrainTurnCall Call, Failure Failure)> _interruptions = [];
    readonly SegmentQueue _queue = new(code, wake);
    readonly SegmentRunner _runner = new(turns, shared);
    SegmentBatch? _batch;
    long _bytes;

    /// <summary>Reports that a segment is ready to run.</summary>
    public sealed class Ready : IIgnoreDeadLetterLogging
    {
        public static readonly Ready Instance = new();
    }

    public IReadOnlyCollection<GrainTurnCall> Calls => _calls.Keys;

    /// <summary>Gets the state that another writing turn must use, or null if no call can have a reference into it.</summary>
    public PinnedState? State => _runner.State.IsLoaded ? _runner.State : null;

    /// <summary>Gets the call whose code runs now, or null.</summary>
    public GrainTurnCall? Running => _batch?.Running?.Call;

    public bool HasReadySegments => !_queue.IsEmpty;

    public bool IsFull => _calls.Count >= order.Capacity || _bytes >= GrainLimits.ReentrantBytes;

    /// <summary>Rejects the call of a transaction whose block runs in this grain, because holding the grain would keep it from resuming.</summary>
    public Failure? WhyNotHold(GrainCall call) =>
        _calls.Values.FirstOrDefault(own => own.RunsBlock && call.Chain.Contains(own.Call.Turn!.Reference)) is { } owner
            ? TransactionFailures.Invalid(
                $"{turns.Grain.Kind}/{turns.Grain.Identity} cannot join the transaction block that it runs in {owner.Call.Handler.Key}; "
                + "move the block to a method with [Transaction]")
            : null;

    /// <summary>Accepts a call. It starts when its session is known to have no record of an earlier attempt.</summary>
    /// <param name="call">The call.</param>
    /// <param name="turn">Its turn.</param>
    /// <param name="newExecution">Creates the message that reports the end of an operation on the log.</param>
    public void Add(GrainTurnCall call, Turn turn, Func<object, TurnExecution> newExecution)
    {
        var added = _calls[call] = new ReentrantCall(call, _queue);
        _bytes += BytesOf(call);
        turn.RunInSegments(added);
        turn.Requests.Hold = added.Hold;
        call.Begin(turn, null);
        order.Remember(call);
        shared.Awaiting?.Invoke(call.WaitForResultAsync());
        // An in-memory grain remembers its own replies, so only a retry can have a record.
        if (call.Request.Session is null || (call.Memory is not null && !call.Request.Call!.Repeated)) added.Start();
        else newExecution(added).FinishAfter(commits.ReadRecordAsync(call.Request));
    }

    /// <summary>Starts a call whose session has been read, or gives it the reply of its earlier attempt.</summary>
    public void Start(ReentrantCall call, TurnReport earlier)
    {
        if (call.HasEnded) return;
        if (earlier.Failure is { } failure) Finish(call, CallResponse.Of(failure));
        else if (earlier.GrainVersionRead?.Stored is { } stored) Finish(call, CallResponse.Of(stored));
        else call.Start();
    }

    /// <summary>Gives the writing turn to the segments that are ready.</summary>
    /// <returns>The batch to execute, or null if no segment is ready.</returns>
    public SegmentBatch? TryBegin()
    {
        if (_queue.IsEmpty) return null;
        var request = SegmentRunner.WithoutReply;
        var writer = new GrainTurnCall(request, request.Handler!, null, shared.NowMs, TimeSpan.Zero) { Seen = turns.Version };
        writer.TryMove(CallPhase.Queued, CallPhase.Returned);
        order.Begin(writer, turns.Begin(request, default, CancellationToken.None));
        return _batch = new SegmentBatch(writer, shared);
    }

    /// <summary>Runs a batch and commits or confirms it, outside the mailbox.</summary>
    public async Task<TurnReport?> ExecuteAsync(SegmentBatch batch)
    {
        var atMost = shared.Kinds.OptionsOf(turns.Grain.Kind).GroupCommit ? GrainLimits.TurnsPerBatch : 1;
        code.Post(_ => batch.Run(_queue, _runner, atMost), null);
        var changes = await batch.Changes;
        if (_queue.IsClosed) return new TurnReport(null);
        var records = batch.Records().ToList();
        // Empty effects give the grain a new version, which keeps every other activation from acting on an outdated record.
        if (records.Count > 0 && !changes.ChangesSomething) changes = changes with { Effects = new TurnEffects() };
        return changes.ChangesSomething || changes.Notifications is not null || batch.NeedsConfirmation
            ? await commits.CommitOrConfirmAsync(changes, records)
            : new TurnReport(changes);
    }

    /// <summary>Ends the batch, and replies to the calls that have ended with it. If it did not commit, all its calls have.</summary>
    public TurnOutcome Conclude(TurnReport report)
    {
        var batch = _batch!;
        var outcome = commits.Conclude(report, batch.Writer.Seen);
        var failure = outcome.Answer.Reply.Failure;
        EndBatch(isCommitted: failure is null);
        foreach (var call in batch.Calls)
        {
            call.HasChanged = call.HasCommitted = failure is null ? call.HasChanged : call.HasCommitted;
            if (failure is not null) Finish(call, CallResponse.Of(failure.Outcome == OutcomeKind.Unknown ? failure.Clone() : call.Report(failure)));
            else if (call.Result is { Failure: { } own }) Finish(call, CallResponse.Of(call.Report(own)));
            else if (call.Result is { } result) Finish(call, CallResponse.Of(call.HasChanged ? result with { WroteNothing = false } : result));
        }

        foreach (var (call, why) in _interruptions) Interrupt(call, why);
        _interruptions.Clear();
        return outcome;
    }

    /// <summary>Fails a call at its await, unless it ends in the batch that is in progress.</summary>
    public void Interrupt(GrainTurnCall call, Failure failure)
    {
        if (_batch is not null) _interruptions.Add((call, failure));
        else if (_calls.TryGetValue(call, out var known)) Finish(known, CallResponse.Of(known.Report(failure)));
    }

    /// <summary>Ends the sharing of the state if no call is in progress. No writing turn may be running.</summary>
    public bool TryClose()
    {
        if (_calls.Count == 0) _queue.Close();
        return _queue.IsClosed;
    }

    /// <summary>Fails all calls, because the activation ends. A retry learns from its session whether the call has committed anything.</summary>
    /// <returns>The methods that still run.</returns>
    public List<Task> EndAll(Failure failure)
    {
        var running = new List<Task>();
        foreach (var call in _calls.Values) call.Interrupt();
        foreach (var call in _calls.Keys)
        {
            shared.State.Handovers.Leave(call);
            if (!call.TryDrop(failure)) running.Add(call.WaitForResultAsync());
            if (!call.IsAwaited && !call.IsOwn)
                shared.FaultLog.FailedUnobserved(turns.Grain.Kind, turns.Grain.Identity, call.Request.MessageType, failure);
            call.Abort(call.HasStarted ? new Failure(failure) { Outcome = OutcomeKind.Unknown } : failure);
        }

        _queue.Close();
        if (_batch?.Changes is { IsCompletedSuccessfully: true } inFlight) inFlight.Result.Notifications?.ReportLoss();
        if (_batch is not null) EndBatch(isCommitted: false);
        return running;
    }

    void EndBatch(bool isCommitted)
    {
        _batch!.Release(isCommitted);
        order.End(_batch.Writer);
        _batch = null;
    }

    void Finish(ReentrantCall call, CallResponse response)
    {
        _calls.Remove(call.Call);
        shared.State.Handovers.Leave(call.Call);
        _bytes -= BytesOf(call.Call);
        order.Forget(call.Call);
        if (!call.HasReturned)
        {
            call.Interrupt();
            if (!call.Call.TryDrop(turns.Ended())) call.Call.Deadline!.Abort();
        }

        reply(call.Call, response, call.Result);
    }

    static int BytesOf(GrainTurnCall call) => call.Request.Call?.Message.Length ?? 0;
}
