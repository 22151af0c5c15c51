using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Actors;

/// <summary>How a turn ended.</summary>
/// <param name="Answer">The reply to the caller.</param>
/// <param name="Ends">Why the activation must end; null when it continues.</param>
/// <param name="Why">The reason that the grain's own code sees.</param>
readonly record struct TurnOutcome(CallResponse Answer, string? Ends = null, DeactivationReason Why = DeactivationReason.Failed);

/// <summary>The result of a handler, and the result of committing or confirming it in the partition's log.</summary>
/// <param name="Turn">The handler's result, or null if the handler did not need to run.</param>
sealed record TurnReport(TurnResult? Turn)
{
    /// <summary>Why the log could not be written or read.</summary>
    public Failure? Failure { get; init; }

    /// <summary>How the turn's entry was applied, and its version.</summary>
    public (CommandReply Reply, ulong Index)? Applied { get; init; }

    /// <summary>The result of the linearizable read that confirms a turn without changes.</summary>
    public GrainVersionRead? GrainVersionRead { get; init; }
}

/// <summary>
/// Commits or confirms turns. A turn that changed something is committed before its reply is sent. The reply of any other turn is sent after a
/// ReadIndex confirmation that began after the request arrived. A superseded activation therefore cannot reply (guarantee G3).
/// </summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct GrainCommits(Activation activation, GrainTurns turns, IGrainLog log, GrainHost.Shared shared)
{
    /// <summary>
    /// Log operations have their own deadline, because a handler's external side effects have happened even if its caller no longer waits.
    /// </summary>
    CancellationToken Deadline => shared.Deadlines.After(shared.Options.RequestTimeout);

    /// <summary>
    /// Runs an outermost call and commits or confirms its turn, outside the mailbox. The version that it builds on cannot change meanwhile,
    /// because only the conclusion of the one writing turn changes it.
    /// </summary>
    public void Start(ActivationContext context, GrainTurnCall call)
    {
        if (call.Handler is { Run: null, IsReadOnly: false } && call.Request.Call is { Repeated: true, Session: not null })
            call.Execution!.FinishAfter(RunUnlessCommittedAsync(context, call));
        else Run(context, call);
    }

    /// <summary>Commits or confirms the turn of an outermost call whose handler has ended.</summary>
    public void CommitOrConfirm(GrainTurnCall call, TurnExecution execution)
    {
        var (request, turn) = (call.Request, call.Result);
        if (call.Trace is not null) Activity.Current = call.Trace;
        var needsLog = turn.ChangesSomething || (call.IsAwaited && call.NeedsConfirmation);
        if (call.Phase != CallPhase.Returned || !needsLog) execution.Finish(new TurnReport(turn));
        else if (!turn.ChangesSomething) execution.FinishAfter(ReadVersionAsync(request), turn, ReportOf);
        else if (call.Trace is not null) execution.FinishAfter(CommitTracedAsync(request, turn));
        else execution.FinishAfter(CommitAsync(request, turn), turn, ReportOf);
    }

    void Run(ActivationContext context, GrainTurnCall call)
    {
        call.ContinueAfterHandler(call.Execution!);
        TurnRunner.Post(context, turns, call);
    }

    /// <summary>What the handler does outside the cluster must not happen again when an earlier attempt has committed.</summary>
    async Task<TurnReport?> RunUnlessCommittedAsync(ActivationContext context, GrainTurnCall call)
    {
        var earlier = ReportOf(null, await ReadVersionAsync(call.Request));
        if (earlier.Failure is not null || earlier.GrainVersionRead?.Stored is not null) return earlier;
        Run(context, call);
        return null;
    }

    async Task<TurnReport?> CommitTracedAsync(GrainRequest request, TurnResult turn)
    {
        using var activity = GrainTracing.Commit();
        return ReportOf(turn, await CommitAsync(request, turn));
    }

    ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitAsync(GrainRequest request, TurnResult turn) =>
        log.CommitAsync(EntryOf(turn), request.Session, request.Hash, Deadline);

    /// <summary>Runs a batch and commits or confirms it, outside the mailbox. Only an activation on its partition's leader runs batches.</summary>
    public async Task<TurnReport?> ExecuteAsync(ActivationContext context, GrainBatch running)
    {
        context.Post(static running => ((GrainBatch)running!).Run(), running);
        if (await running.Result is not { } batch) return new TurnReport(null) { Failure = BatchLost("it was discarded") };
        var (local, combined) = ((LocalGrainLog)log, batch.Combined);
        if (!combined.ChangesSomething) return ReportOf(combined, await local.ReadVersionAsync(batch, Deadline));
        return ReportOf(combined, await local.CommitAsync(EntryOf(combined), batch, Deadline));
    }

    /// <summary>Reads the record that an earlier attempt of a call has left in its session.</summary>
    public async Task<TurnReport?> ReadRecordAsync(GrainRequest request) => ReportOf(null, await ReadVersionAsync(request));

    /// <summary>Commits the combined segments of reentrant calls with the records of those calls, or confirms them if they changed nothing.</summary>
    public async Task<TurnReport> CommitOrConfirmAsync(TurnResult segments, IEnumerable<BatchedCall> records)
    {
        if (!segments.ChangesSomething) return ReportOf(segments, await log.ReadVersionAsync(null, 0, Deadline));
        var entry = EntryOf(segments);
        entry.Records = new CallRecords { Calls = { records } };
        return ReportOf(segments, await log.CommitAsync(entry, null, 0, Deadline));
    }

    /// <summary>
    /// Applies a report to the activation. Only the actor calls this method. A turn without changes saw the newest state when it began, even if turns
    /// of this activation have committed since: the applied version is then one of theirs, and each was computed from the previous one. Any other
    /// version belongs to another activation.
    /// </summary>
    /// <param name="report">The result of executing a call or a batch.</param>
    /// <param name="seen">The version of the state that the turn began from.</param>
    public TurnOutcome Conclude(TurnReport report, ulong seen)
    {
        if (report.Failure is { Outcome: OutcomeKind.Unknown }) report.Turn?.Notifications?.ReportLoss();
        if (report.Failure is { } failure) return Failed(failure);
        if (report.Applied is var (reply, index)) return Applied(report.Turn!, reply, index);
        if (report.GrainVersionRead is { Stored: { } stored }) return new TurnOutcome(CallResponse.Of(stored));
        if (report.GrainVersionRead is { Version: var version } read && !read.IsBetween(seen, turns.Version))
            return Failed(
                Failures.NotExecuted(
                    ErrorCode.StaleEpoch,
                    $"{activation.Address} is stale: it has state version {turns.Version}, but the committed version is {version}"));
        if (report.Turn is { ChangesSomething: false }) report.Turn.Notifications?.Release();
        return new TurnOutcome(CallResponse.Of(report.Turn!));
    }

    /// <summary>Applies the report of a batch to the activation. Any failure ends the activation, and its callers retry at the next one.</summary>
    public TurnOutcome Conclude(GrainBatch batch)
    {
        var outcome = Conclude(batch.Execution!.Report, batch.Seen);
        if (outcome is not { Ends: null, Answer.Reply.Failure: { } rejection }) return outcome;
        shared.BatchExclusions.Pause(activation, shared.NowMs);
        return Failed(BatchLost(rejection.Message));
    }

    Failure BatchLost(string why) => Failures.NotExecuted(ErrorCode.StaleEpoch, $"a batch of {activation.Address} did not commit: {why}");

    ValueTask<(GrainVersionRead Value, Failure? Failure)> ReadVersionAsync(GrainRequest request) =>
        log.ReadVersionAsync(request.Session, request.Hash, Deadline);

    static TurnReport ReportOf(TurnResult? turn, (GrainVersionRead Value, Failure? Failure) read) =>
        new(turn) { Failure = read.Failure, GrainVersionRead = read.Failure is null ? read.Value : null };

    static TurnReport ReportOf(TurnResult turn, (CommandReply? Reply, Failure? Failure, ulong Index) commit) => commit.Reply is { Failure: null }
        ? new TurnReport(turn) { Applied = (commit.Reply, commit.Index) }
        : new TurnReport(turn) { Failure = commit.Reply?.Failure ?? commit.Failure };

    public GrainCommand EntryOf(TurnResult turn)
    {
        var entry = turns.Command(turn);
        var level = shared.State.Members.Capability;
        if (level >= Capabilities.Effects)
        {
            entry.OnlyInTerm = true;
            turns.Shorten(entry);
        }

        if (level < Capabilities.Tables && entry.Effects is { } effects)
        {
            // Older members would not store the trace parent, and the replicas would diverge.
            foreach (var reminder in effects.Reminders) reminder.TraceParent = "";
        }

        if (level < Capabilities.GrainIndexes) entry.IndexValues = Google.Protobuf.ByteString.Empty;
        if (level >= Capabilities.GroupCommit) turns.ToDelta(entry);
        return entry;
    }

    TurnOutcome Applied(TurnResult turn, CommandReply reply, ulong index)
    {
        // An earlier attempt of the same call was applied, and this one changed nothing.
        if (reply.Version != index)
            return new TurnOutcome(CallResponse.Of(reply), reply.Version > turns.Version ? "another activation changed the state" : null);
        turns.Committed(turn, index);
        return turn.Effects is { DeleteState: true }
            ? new TurnOutcome(CallResponse.Of(turn), "it deleted its state", DeactivationReason.StateDeleted)
            : new TurnOutcome(CallResponse.Of(turn));
    }

    static TurnOutcome Failed(Failure failure) => new(CallResponse.Of(failure), EndsActivation(failure) ? failure.Message : null);

    static bool EndsActivation(Failure failure) => failure.Outcome == OutcomeKind.Unknown
        ? failure.Code != ErrorCode.SessionExpired
        : failure.Code is not (ErrorCode.Overloaded or ErrorCode.Conflict or ErrorCode.SessionExpired);
}
