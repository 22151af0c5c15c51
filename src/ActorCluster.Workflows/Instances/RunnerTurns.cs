using ActorCluster.Grains.Turns;

namespace ActorCluster.Workflows;

/// <summary>What a runner learns from one of its turns, after that turn has committed.</summary>
/// <param name="State">A copy of the instance's state.</param>
/// <param name="Entries">The next entries for the code.</param>
/// <param name="NowMs">The time of the turn.</param>
/// <param name="Update">The oldest update that the code has to validate, or null.</param>
sealed record Progress(InstanceState State, List<Entry> Entries, long NowMs, UpdateWorkflow? Update);

/// <summary>The turns in which a runner reads and extends the journal. The runner awaits each of them, so they can read its execution.</summary>
sealed class RunnerTurns(WorkflowGrain grain)
{
    /// <summary>Even an instance without a deadline keeps a reminder, by which a deployment finds out that its version is still needed.</summary>
    static readonly TimeSpan LongestSleep = TimeSpan.FromDays(365);

    InstanceState State => grain.State;

    WorkflowOptions Options => grain.Host.Options;

    /// <summary>
    /// Returns the first entries, or none if the code must not run now. If an earlier activation was lost at work, that is committed before any code
    /// can crash this one.
    /// </summary>
    public Progress Open(ICrashWatch crashes)
    {
        if (!grain.IsInterrupted) return FirstEntries();

        // An instance that waits does not take over, so a crash meanwhile is no further recovery. Its reminder tries again.
        var verdict = crashes.Resume(interruptions: State.Recoveries + 1);
        if (verdict == CrashVerdict.Wait) return ProgressOf([]);
        if (!State.RunnerEpoch.EndsWith(WorkflowGrain.RecordsStepsFirst)) State.UnrecordedUntil = State.Entries;
        grain.TakeOver();
        var advice = verdict == CrashVerdict.Stop ? ". Its process has crashed, so look for a stack overflow or exhausted memory" : "";
        if (++State.Recoveries <= Options.MaxRecoveries && verdict == CrashVerdict.Run) grain.Journal.Append(new() { Type = EntryType.Recovered });
        else grain.Lifecycle.Pause($"The instance has lost its node {State.Recoveries} times without progress, in the {LastOperation()}{advice}");
        return FirstEntries();
    }

    /// <summary>Returns the first entry if this activation has just started the instance, or null.</summary>
    public Progress? OpenIfNew() => State.Entries == 1 && State.RunnerEpoch == grain.RunnerEpoch ? FirstEntries() : null;

    /// <summary>Has the reminder retry an execution that has run out of memory. It counts as a recovery, because the code may never fit.</summary>
    public Progress CountShortage()
    {
        if (State.Status != Status.Running) return ProgressOf([]);
        if (++State.Recoveries <= Options.MaxRecoveries) grain.MarkBusy();
        else grain.Lifecycle.Pause($"The instance has run out of memory after {State.Recoveries} tries without progress, in the {LastOperation()}");
        return ProgressOf([]);
    }

    /// <summary>Returns the entries that an execution has not seen. If there are none, it appends what has happened since.</summary>
    public Progress Advance(Execution execution)
    {
        if (execution.Generation != State.Generation) return ProgressOf([]);
        if (execution.Fault is null && execution.Position < State.Entries) return ProgressOf(grain.Journal.PageAfter(execution.Position));
        if (State.Retries is [.., { IsVerified: false } retry])
        {
            retry.IsVerified = execution.Fault is null;
            if (execution.Fault is { } mismatch) grain.Lifecycle.NarrowRetry(mismatch);
            if (execution.Generation != State.Generation) return ProgressOf([]);
        }

        if ((execution.Fault ?? CheckSize(execution)) is { } fault)
        {
            grain.Lifecycle.Pause(fault);
            State.MismatchedOperation = execution.MismatchedOperation;
            return ProgressOf([]);
        }

        if (execution.FindStepWithOtherItem(grain.NowMs) is { } step)
        {
            grain.Lifecycle.PauseForItem(step);
            return ProgressOf([]);
        }

        if (execution.UnconfirmedOrder is { } name)
        {
            grain.Lifecycle.PauseForOrder(name);
            return ProgressOf([]);
        }

        if (FindLatePoll(execution) is { } poll)
        {
            grain.Lifecycle.Restart(poll);
            return ProgressOf([]);
        }

        if (execution.RepeatsCanceledWork) grain.Lifecycle.ReportIgnoredCancellation();
        var entries = execution.NewPatches.ConvertAll(name => new Entry { Type = EntryType.Patched, Name = name });
        foreach (var patch in entries) grain.Journal.Append(patch);
        if (execution.CustomStatus is { } status) State.CustomStatus = status;
        if (execution.BusinessKey is { } key) State.BusinessKey = key;

        // The callers of updates get their outcomes before the run ends.
        if (execution.Ending is not { } ending || execution.EndingUpdates.Any()) return ProgressOf([.. entries, .. Continue(execution)]);

        foreach (var abandoned in execution.Open.Count > 0 ? Abandon(execution) : []) grain.Journal.Append(abandoned);
        State.Processed = execution.Position;
        if (ending.Type == EntryType.Started) grain.Lifecycle.ContinueAsNew(ending.Value, execution.WillStayCanceled);
        else grain.Lifecycle.End(ending.Clone());
        return ProgressOf([]);
    }

    /// <summary>Returns the entries of the work that the end of a run cancels, and first of that which would otherwise leave no trace.</summary>
    static IEnumerable<Entry> Abandon(Execution execution) => execution.Open
        .Where(operation => operation.Kind is OperationKind.Step or OperationKind.Call or OperationKind.Child or OperationKind.Update)
        .Where(operation => !operation.IsCanceled)
        .OrderBy(operation => operation.Scheduled is not null)
        .Take(WorkflowLimits.BatchEntries)
        .Select(operation => new Entry(operation.NewEntry(EntryType.Abandoned))
        {
            Error = operation.Scheduled is null ? WorkflowError.Of("It has not started, because the code has ended without awaiting it.") : null,
        });

    static Entry FirstOf(int operation, List<Entry> entries) => entries.First(entry => entry.Operation == operation);

    /// <summary>Returns the first entry of the last poll that has missed a signal, if the instance would complete without that signal.</summary>
    Entry? FindLatePoll(Execution execution)
    {
        if (execution.Ending?.Status != Status.Completed || State.IsCancelPending || State.Restarts.Count == WorkflowLimits.Restarts) return null;
        return execution.Polls.Empty.FindLast(poll => !poll.HasLostRace && grain.Inbox.FindOldest([poll]) is not null)?.Scheduled;
    }

    /// <summary>Updates what the instance keeps about an operation outside its entries.</summary>
    void Track(Entry entry, Entry scheduled)
    {
        if (entry is { Type: EntryType.Retried, IsSettledElsewhere: true }) grain.Journal.Reopen(scheduled);
        if (entry is { IsOutcome: true, Kind: OperationKind.Call }) grain.Journal.Close(scheduled);

        // A retry continues a failed step from its checkpoint.
        if (entry.Type is EntryType.OperationCompleted or EntryType.OperationCanceled) grain.Checkpoints.Remove(scheduled.Position);
    }

    List<Entry> Continue(Execution execution)
    {
        var decision = new Decision(execution, grain);
        foreach (var entry in decision.Entries) grain.Journal.Append(entry);
        foreach (var entry in decision.Entries)
        {
            if (!entry.IsOutcome && entry.Type != EntryType.Retried) continue;
            Track(entry, execution.Find(entry.Operation)?.Scheduled ?? FirstOf(entry.Operation, decision.Entries));
        }

        State.OfferedSignal = Math.Max(State.OfferedSignal, decision.OfferedSignal);

        // A turn that has found nothing new must change nothing, so that it needs no commit.
        var wasBusy = State.RunnerEpoch.Length > 0;
        var isBusy = decision.IsBusy;
        if ((decision.Entries.Count > 0 || wasBusy != isBusy) && execution.Ending is null) State.Processed = execution.Position;
        var latestMs = (grain.Now + LongestSleep).ToUnixTimeMilliseconds();
        var nextDueMs = decision.NextDueMs;
        var due = DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(nextDueMs ?? latestMs, latestMs));
        if (isBusy)
        {
            grain.MarkBusy();
            if (nextDueMs is not null) grain.WakeBy(due);
        }
        else if (wasBusy || decision.Entries.Count > 0)
        {
            State.RunnerEpoch = "";
            State.Recoveries = 0;
            grain.WakeAt(due);
        }

        if (decision.Entries.Find(entry => entry.IsResultUnstored) is { } unstored) grain.Lifecycle.PauseForResult(unstored);
        return decision.Entries;
    }

    /// <summary>Returns why the history cannot grow, or null. It also raises the warning that precedes that.</summary>
    string? CheckSize(Execution execution)
    {
        if (execution.Ending is not null) return null;
        var used = Math.Max((double)State.Entries / Options.MaxHistoryEntries, (double)State.Bytes / Options.MaxHistoryBytes);
        if (used >= WorkflowOptions.LongHistory && !State.HasLongHistory) grain.AfterCommit(grain.Host.Changed.Set);
        State.HasLongHistory = used >= WorkflowOptions.LongHistory;
        return used < 1
            ? null
            : $"The history has {State.Entries} entries and {State.Bytes} bytes; the limits are {Options.MaxHistoryEntries} and "
                + $"{Options.MaxHistoryBytes}. Use ContinueAsNew, or raise MaxHistoryEntries or MaxHistoryBytes";
    }

    string LastOperation()
    {
        var newestFirst = Enumerable.Range(0, State.Entries).Select(age => grain.Journal.At(State.Entries - age));
        return newestFirst.FirstOrDefault(entry => entry.Kind != OperationKind.None)?.Describe() ?? "start";
    }

    Progress FirstEntries() => ProgressOf(State.Status == Status.Running ? grain.Journal.PageAfter(0) : []);

    Progress ProgressOf(List<Entry> entries) => new(State.Clone(), entries, grain.NowMs, grain.Updates.Oldest?.Request);
}
