using System.Diagnostics;
using System.Runtime.ExceptionServices;
using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>How a batch ended.</summary>
/// <param name="Replacement">The response that replaces the results of its calls, or null if those count.</param>
/// <param name="Ends">Why the activation must end, or null if it continues.</param>
/// <param name="Why">The reason that the grain's own code sees.</param>
readonly record struct BatchOutcome(CallResponse? Replacement = null, string? Ends = null, DeactivationReason Why = DeactivationReason.Failed);

/// <summary>
/// Commits or confirms all batches of an activation. A batch that changed something is committed before its replies are sent. Any other is confirmed
/// by a linearizable read or a commit that began after its calls were made.
/// An activation that was superseded by then therefore cannot reply (guarantee G3).
/// </summary>
sealed class CommitPipeline(Activation activation, GrainTurns turns, IGrainLog log, IActivationActor actor, ExecutionServices services)
{
    /// <summary>The number of the first turn of the last batch that has committed. Turns are numbered after their calls have arrived.</summary>
    ulong _lastCommittedTurn;

    public IGrainLog Log => log;

    /// <summary>Log operations have their own deadline, because a handler's external effects have happened even if its caller is gone.</summary>
    CancellationToken Deadline => services.Deadlines.After(services.Options.RequestTimeout);

    /// <summary>
    /// Commits or confirms a batch outside the mailbox, and then sends it to the actor. The version that it builds on cannot change meanwhile,
    /// because only the conclusion of the one writing batch changes it.
    /// </summary>
    public void Commit(Batch batch) => _ = CommitAsync(batch);

    /// <summary>Sends a batch to the actor with a broken invariant.</summary>
    public void Fail(Batch batch, Exception error)
    {
        batch.TrySetReport(null, error);
        actor.Post(new MailboxAction(ExceptionDispatchInfo.Capture(error).Throw));
    }

    /// <summary>Has the actor conclude a batch.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="report">How it has ended.</param>
    /// <param name="mayRunInline">Whether this thread is free to do that if the actor is idle.</param>
    public void Report(Batch batch, CommitReport report, bool mayRunInline = true)
    {
        if (!batch.TrySetReport(report)) return;
        if (!mayRunInline || !actor.TryReceive(batch)) actor.Post(batch);
    }

    /// <summary>Reads the record that an earlier attempt of a call has left, and returns null if the call must run.</summary>
    public async Task<CommitReport?> FindEarlierAttemptAsync(GrainRequest request)
    {
        var report = CommitReport.Of(await log.ReadVersionAsync(request.Session, request.Hash, Deadline).ConfigureAwait(false));
        return report.Failure is null && report.Read?.Stored is null ? null : report;
    }

    /// <summary>Marks the calls of a group that the partition would not accept as new, or all of them if it cannot be read.</summary>
    public async Task MarkDuplicatesAsync(Batch group)
    {
        var calls = group.Calls.Where(call => call.Request.Session is not null).ToList();
        var records = calls.ConvertAll(call => new BatchedCall { Session = call.Request.Session, RequestHash = call.Request.Hash });
        var read = log.Batches is { } batches ? (await batches.ReadAsync(records, Deadline).ConfigureAwait(false)).Value : null;
        for (var i = 0; i < calls.Count; i++) calls[i].IsDuplicate = read?.AreNew[i] != true;
    }

    /// <summary>Applies a batch's report to the activation, and releases what waited for it. Only the actor calls this method.</summary>
    public BatchOutcome Conclude(Batch batch)
    {
        var outcome = OutcomeOf(batch);
        var failure = outcome.Replacement?.Reply.Failure;
        batch.OpenGates(isCommitted: outcome.Replacement is null);
        if (outcome.Replacement is null) batch.Changes.Notifications?.Release();
        else if (failure?.Outcome == OutcomeKind.Unknown) batch.Changes.Notifications?.ReportLoss();

        // A read that could not be confirmed in time says nothing about the other turns.
        if (batch.IsRead && failure?.Code != ErrorCode.StaleEpoch) return outcome with { Ends = null };
        if (batch.Kind != BatchKind.Group || failure is null || outcome.Ends is not null) return outcome;
        // The calls are retried one by one, but not on this instance, whose fields they may have changed.
        services.BatchExclusions.Pause(activation, services.NowMs);
        return Failed(Lost(failure.Message));
    }

    /// <summary>Returns the log entry that commits the changes of a batch.</summary>
    public GrainCommand EntryOf(TurnResult changes)
    {
        var entry = turns.Command(changes);
        // A node that has lost and regained the leadership must not commit what it computed before.
        entry.OnlyInTerm = true;
        entry.ChangedBy = services.ApplicationVersion;
        entry.NamesReply = true;
        if (entry.Effects is { } effects) Stamp(effects, entry.BaseVersion);

        // The replicas have the previous state, so the entry needs only the bytes that were appended or changed.
        turns.Shorten(entry);
        turns.ToDelta(entry);
        return entry;
    }

    /// <summary>Adds the values that must stay the same in every attempt to deliver a reminder's tick or a message.</summary>
    void Stamp(TurnEffects effects, ulong baseVersion)
    {
        // The ticks of a reminder that is set again are new calls, even at the same due time.
        for (var i = 0; i < effects.Reminders.Count; i++) effects.Reminders[i].Serial = turns.Grain.Epoch.HashWith(baseVersion);

        var nowMs = (ulong)services.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (var i = 0; i < effects.Messages.Count; i++) effects.Messages[i].RequestedMs = nowMs;
    }

    async Task CommitAsync(Batch batch)
    {
        // The log must not capture the grain's context. An async method restores that for its caller.
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            // A retry must find these records, so they precede the replies and the next turn.
            for (var i = 0; i < batch.Reached; i++)
            {
                if (batch.Calls[i] is { Result.Failure.LateCalls: { IsEmpty: false } lateCalls, IsPrepared: true, Turn.Nested.Record: { } record })
                    await record.EndAsync(lateCalls);
            }

            var single = batch.Single;
            var records = single is null ? SessionRecords.Of(batch) : null;
            // Empty effects give the grain a new version, which keeps every other activation from acting on an outdated record.
            if (batch.Kind == BatchKind.Segments && records?.Calls.Count > 0) batch.Add(TurnResult.Nothing with { Effects = new TurnEffects() });

            if (!batch.TryBeginCommit())
            {
                Report(batch, new CommitReport { Failure = Lost("it was discarded") });
            }
            else if (batch.Changes.ChangesSomething)
            {
                LogStep(batch, "waits for its commit");
                var entry = EntryOf(batch.Changes);
                entry.Records = records;
                Report(batch, CommitReport.Of(await ProposeAsync(entry, single?.RecordedSession, single?.Request.Hash ?? 0, single?.Trace)));
            }
            else
            {
                await ConfirmAsync(batch, records?.Calls);
            }
        }
        catch (Exception e)
        {
            Fail(batch, e);
        }
    }

    /// <summary>Every call without changes is confirmed here, unless a commit or an early confirmation has done that.</summary>
    async ValueTask ConfirmAsync(Batch batch, IReadOnlyList<BatchedCall>? records)
    {
        // The same read shows whether the calls of a group are new.
        var isGroup = batch is { Kind: BatchKind.Group, Reached: > 0 } && batch.Calls.Any(call => call.NeedsConfirmation);
        if (isGroup && records is not null && log.Batches is { } batches)
        {
            Report(batch, CommitReport.Of(await batches.ReadAsync(records, Deadline)));
        }
        else if (NeedsConfirmation(batch))
        {
            LogStep(batch, "has changed nothing, and waits for its confirmation");
            log.Confirm(batch, this, Deadline);
        }
        else
        {
            Report(batch, CommitReport.Empty);
        }
    }

    void LogStep(Batch batch, string step)
    {
        if (!services.CallLog.IsEnabled) return;

        for (var i = 0; i < batch.Reached; i++) batch.Calls[i].Log(services.CallLog, turns.Grain, step);
    }

    ValueTask<(CommandReply?, Failure?, ulong)> ProposeAsync(GrainCommand entry, SessionRef? session, ulong hash, Activity? trace) =>
        trace is null ? log.CommitAsync(entry, session, hash, Deadline) : ProposeTracedAsync(entry, session, hash, trace);

    async ValueTask<(CommandReply?, Failure?, ulong)> ProposeTracedAsync(GrainCommand entry, SessionRef? session, ulong hash, Activity trace)
    {
        Activity.Current = trace;
        using var activity = GrainTracing.Commit();
        return await log.CommitAsync(entry, session, hash, Deadline);
    }

    bool NeedsConfirmation(Batch batch)
    {
        if (batch.IsRead && IsConfirmedByCommit(batch.Calls[0])) return false;
        for (var i = 0; i < batch.Reached; i++)
        {
            var call = batch.Calls[i];
            var repliesToCaller = call is { Result: not null, IsAwaited: true, IsOwn: false };
            if (call.NeedsConfirmation && (repliesToCaller || batch.Changes.Notifications is not null)) return true;
        }

        return false;
    }

    /// <summary>The commit of a later turn shows that the activation was current after a read arrived. Only a retry needs its session.</summary>
    bool IsConfirmedByCommit(Invocation read) =>
        read.Request.Call is { Repeated: false } && read.Turn.Number < Volatile.Read(ref _lastCommittedTurn);

    /// <summary>
    /// A turn without changes saw the newest state when it began, even if turns of this activation have committed since: the applied version is then
    /// one of theirs, and each was computed from the previous one. Any other version belongs to another activation.
    /// </summary>
    BatchOutcome OutcomeOf(Batch batch)
    {
        var report = batch.Report;
        if (report.Failure is { } failure) return Failed(failure);
        if (report.Applied is var (reply, index)) return Applied(batch, reply, index);
        if (report.Read is not { } read) return default;
        if (read.Stored is { } stored) return new BatchOutcome(CallResponse.Of(stored));
        if (read.IsBetween(batch.Seen, turns.Version)) return default;
        return Failed(Failures.NotExecuted(
            ErrorCode.StaleEpoch,
            $"{activation.Address} is stale: it has state version {turns.Version}, but the committed version is {read.Version}"));
    }

    BatchOutcome Applied(Batch batch, CommandReply reply, ulong index)
    {
        // An earlier attempt of the same call was applied, and this one changed nothing.
        if (reply.Version != index)
            return new BatchOutcome(CallResponse.Of(reply), reply.Version > turns.Version ? "another activation changed the state" : null);
        var changes = batch.Changes;
        if (batch.Calls is [{ IsPrepared: true } first, ..]) Volatile.Write(ref _lastCommittedTurn, first.Turn.Number);
        if (changes.Effects is { } effects) log.Committed(effects);
        turns.Committed(changes, index);
        return changes.Effects is { DeleteState: true } ? new BatchOutcome(null, "it deleted its state", DeactivationReason.StateDeleted) : default;
    }

    Failure Lost(string why) => Failures.NotExecuted(ErrorCode.StaleEpoch, $"a batch of {activation.Address} did not commit: {why}");

    static BatchOutcome Failed(Failure failure) => new(CallResponse.Of(failure), EndsActivation(failure) ? failure.Message : null);

    static bool EndsActivation(Failure failure) => failure.Outcome == OutcomeKind.Unknown
        ? failure.Code != ErrorCode.SessionExpired
        : failure.Code is not (ErrorCode.Overloaded or ErrorCode.Conflict or ErrorCode.SessionExpired or ErrorCode.GrainFailed);
}
