using ActorCluster.Grains;

namespace ActorCluster.Workflows;

/// <summary>Changes the status of an instance, together with its journal and its reminder. Only turns use it.</summary>
sealed class Lifecycle(WorkflowGrain grain)
{
    const long FirstCodeCheckMs = 10_000;
    const long LongestCodeCheckMs = 15 * 60_000;
    const string AwaitsOperator = "operator";

    const string IgnoredCancellation = "The instance was canceled, but its code continues, and another cancellation has no effect. Terminate it to "
        + $"stop it, and set {nameof(WorkflowAttribute.StaysCanceled)} = true on its class so that a cancellation also stops later operations";

    InstanceState State => grain.State;

    Journal Journal => grain.Journal;

    public void BeginRun(Entry started, int version)
    {
        State.Version = version;
        State.RunId = StableIds.Of($"{grain.Kind}/{grain.Identity}", State.RunId + Turn.Current?.Id, grain.NowMs).ToString("N");
        Run(started);
    }

    public void ContinueAsNew(string input, bool staysCanceled)
    {
        var started = new Entry { Type = EntryType.Started, Value = input, StaysCanceled = staysCanceled, Context = { Journal.At(1).Context } };
        Journal.StopFrom(position: 1, terminates: false, discards: true);
        Journal.Clear();
        BeginRun(started, grain.Versions[^1].Type.Version);
    }

    public void Pause(string reason)
    {
        Change(Status.Paused, new Entry { Type = EntryType.WorkflowPaused, Error = WorkflowError.Of(reason) });
        State.PausedCode = grain.Code?.Type.Code ?? "";
        ScheduleCodeCheck();
    }

    /// <summary>No deployment resumes such an instance, because that repeats the effect of a step.</summary>
    public void PauseForResult(Entry attempt)
    {
        const string Remedy = "After you deploy a fix, resume the instance, which runs it again with the same idempotency key.";
        if (attempt.Changed.Count == 0)
        {
            Pause($"The {attempt.Describe()} has returned a result that cannot be stored. {Remedy} {attempt.Error.Message}");
            State.PausedCode = AwaitsOperator;
            return;
        }

        // The fix makes the step capture other values. If it is behind a patch, a restart from this operation takes the new branch.
        PauseForOperator(attempt.Name, $"{attempt.Error.Message} {Remedy} If the fix is behind flow.Patched, restart from that operation instead.");
        State.MismatchedOperation = attempt.Operation;
    }

    public void PauseForItem(Operation step) => PauseForOperator(
        step.Name,
        $"The {step} may have run, and would now use its idempotency key with other values. If it handles another item, restore the "
        + "order of the items first. Then resume the instance, which runs the step with the values that the code has.");

    public void PauseForOrder(string name) => PauseForOperator(
        name, $"{Items.Unconfirmed(name)}. If the order of their items has changed, restore it first. Then resume the instance.");

    public void ReportIgnoredCancellation()
    {
        if (State.Reason.Length > 0) return;
        State.Reason = IgnoredCancellation;
        grain.AfterCommit(() => grain.Host.Telemetry.ReportIgnoredCancellation(grain.Name, grain.Identity, IgnoredCancellation));
    }

    public void Resume() => Run(new Entry { Type = EntryType.Resumed });

    public void ResumeIfCodeChanged()
    {
        if (State.PausedCode == AwaitsOperator || grain.Code?.Type.Code == State.PausedCode) ScheduleCodeCheck();
        else Resume();
    }

    public void Restart(Entry scheduled)
    {
        Journal.StopFrom(scheduled.Position, terminates: false, discards: true);
        grain.Updates.FailFrom(scheduled.Position);
        State.Restarts.Add(new Restart
        {
            Operation = scheduled.Operation,
            From = scheduled.Position,
            To = State.Entries,
            FollowsMismatch = scheduled.Operation == State.MismatchedOperation,
        });
        if (State.CancelPosition > scheduled.Position) State.CancelPosition = 0;
        State.IsCancelRequested = State.CancelPosition > 0;
        Run(new Entry { Type = EntryType.Restarted, Kind = scheduled.Kind, Name = scheduled.Name });
    }

    /// <summary>Returns the first child that the end of the run has canceled, or null. A retry would take its outcome for that of its work.</summary>
    public Entry? FindCanceledChild()
    {
        var open = new SortedDictionary<int, Entry>();
        foreach (var entry in Journal.All().Take(State.EndPosition).Where(entry => entry.Kind == OperationKind.Child && !State.Discards(entry)))
        {
            if (entry.Type == EntryType.Scheduled) open[entry.Operation] = entry;
            if (entry.IsOutcome || entry.Type == EntryType.CancelSent) open.Remove(entry.Operation);
        }

        return open.Values.FirstOrDefault();
    }

    /// <summary>Discards all failures at first. The runner then finds out whether the rest of the history replays without them.</summary>
    public void Retry()
    {
        State.Retries.Add(new Retry { From = FailureAfter(position: 0), To = State.Entries });
        Run(new Entry { Type = EntryType.Retried });
    }

    /// <summary>Keeps the oldest failure of a retry, because the code has reacted to one of them. After the last, the instance fails again.</summary>
    public void NarrowRetry(string fault)
    {
        var retry = State.Retries[^1];
        State.Retries.RemoveAt(State.Retries.Count - 1);
        if (retry.From < State.EndPosition)
        {
            State.Retries.Add(new Retry { From = FailureAfter(retry.From), To = retry.To });
            State.Generation++;
            return;
        }

        var reason = WorkflowError.Of(
            $"The retry has run nothing, because the code has reacted to each failure, or throws again. Restart it from a step. {fault}");
        var error = new Error(Journal.At(State.EndPosition).Error) { Message = reason.Message };
        End(new Entry { Type = EntryType.Ended, Status = Status.Failed, Error = error });
    }

    public void End(Entry end)
    {
        Journal.StopFrom(position: 1, terminates: end.Status == Status.Terminated, discards: false);
        grain.Updates.RejectPending();
        end.UnconsumedSignals = State.Signals;
        Change(end.Status, end);
        State.EndPosition = end.Position;
        grain.ScheduleExpiry();
        if (State.Parent is { } parent) Report(parent, end);
    }

    public void Report(Parent parent, Entry end)
    {
        var outcome = end.Status == Status.Completed
            ? new Entry { Type = EntryType.OperationCompleted, Value = end.Value }
            : new Entry { Type = EntryType.OperationFailed, Error = end.Error ?? WorkflowError.Of("It was canceled.") };
        grain.SendTo(parent.Workflow, parent.Id, new SettleOperation { Ticket = parent.Ticket, Outcome = outcome });
    }

    /// <summary>Removes an instance that has ended, except for what distinguishes the next one from it.</summary>
    public void Reset()
    {
        var kept = new InstanceState { RunId = State.RunId, Generation = State.Generation + 1 };
        Journal.Clear();
        grain.Inbox.Clear();
        grain.Updates.Clear();
        foreach (var field in InstanceState.Descriptor.Fields.InFieldNumberOrder()) field.Accessor.Clear(State);
        State.MergeFrom(kept);
    }

    /// <summary>The entry names a step, by which a replay knows that an operator has accepted other values.</summary>
    void PauseForOperator(string step, string reason)
    {
        var paused = new Entry { Type = EntryType.WorkflowPaused, Kind = OperationKind.Step, Name = step, Error = WorkflowError.Of(reason) };
        Change(Status.Paused, paused);
        State.PausedCode = AwaitsOperator;
        ScheduleCodeCheck();
    }

    /// <summary>Returns the position of the next failure before the end, or that of the end.</summary>
    int FailureAfter(int position) => Journal.All().Take(State.EndPosition).Skip(position)
        .FirstOrDefault(entry => entry.IsRetriable && !State.Discards(entry))?.Position ?? State.EndPosition;

    /// <summary>The reminder is always replaced, because it may name another version or the expiry.</summary>
    void Run(Entry cause)
    {
        Change(Status.Running, cause);
        grain.WakeAt(grain.Now + WorkflowGrain.Heartbeat);
        grain.Wake();
    }

    void Change(Status status, Entry cause)
    {
        if (State.Status == Status.Paused || status == Status.Paused) grain.AfterCommit(grain.Host.Changed.Set);
        if (status != Status.Running) grain.MayHaveStopped = true;
        if (status != Status.Running) grain.Permits.ReleaseAll();
        if (status != Status.Running && State.Retries is [.., var retry]) retry.IsVerified = true;
        Journal.Append(cause);
        State.Status = status;
        State.StatusMs = grain.NowMs;
        State.Reason = cause.Error?.Message ?? "";
        State.Generation++;
        State.RunnerEpoch = "";
        State.Recoveries = 0;
        State.PausedCode = "";
        State.MismatchedOperation = 0;
    }

    void ScheduleCodeCheck()
    {
        var pausedMs = grain.NowMs - State.StatusMs;
        grain.WakeAt(grain.Now.AddMilliseconds(Math.Clamp(pausedMs / 4, FirstCodeCheckMs, LongestCodeCheckMs)));
    }
}
