namespace ActorCluster.Workflows;

/// <summary>
/// Decides the next entries of a journal whose code has seen all earlier ones. It does not change the execution, so a failed commit can be retried.
/// Invariant: a signal, an update or a cancellation is the first entry of its commit that resumes the code, so it reaches the code that was waiting.
/// </summary>
sealed class Decision
{
    readonly Execution _execution;
    readonly long _nowMs;
    readonly List<Entry> _entries = [];
    int _bytes;

    public Decision(Execution execution, WorkflowGrain grain)
    {
        _execution = execution;
        _nowMs = grain.NowMs;
        if (execution.Ending is not null)
        {
            foreach (var update in execution.EndingUpdates) Add(OutcomeOf(update) ?? Unfinished(update));
            return;
        }

        foreach (var operation in Open)
        {
            if (operation.Scheduled is null && !IsFull) Add(Schedule(operation));
            if (operation.HasUnrecordedItem && operation.Attempt is null && operation.IsActive(_nowMs)) Add(WithItem(operation, EntryType.Recovered));
        }

        if (IsFull) return;
        if (grain.State.IsCancelPending && Open.Any(operation => !operation.IsShielded))
        {
            Add(new Entry { Type = EntryType.CancelRequested, StaysCanceled = execution.WillStayCanceled });
            return;
        }

        AddRequestOrTimers(grain);
        foreach (var operation in Open)
        {
            if (!IsFull && NextOf(operation) is { } next) Add(next);
        }

        AddPermitRequests(Math.Min(grain.Host.Options.MaxStepsPerInstance, WorkflowLimits.StepsWithPermits));
    }

    public List<Entry> Entries => _entries;

    /// <summary>Gets the number up to which no signal waits for the runner after this commit.</summary>
    public long OfferedSignal { get; private set; }

    /// <summary>Gets whether the runner has more to do after this commit, without any further event.</summary>
    public bool IsBusy => IsFull || HasSeenUpdate || _entries.Exists(NeedsRunner) || Open.Exists(NeedsRunner);

    /// <summary>Gets when the next delay, wait or pause between attempts ends, or null.</summary>
    public long? NextDueMs
    {
        get
        {
            long? earliest = null;
            foreach (var operation in Open)
            {
                var due = operation.Retry?.DueMs ?? operation.DeadlineMs(_nowMs);
                if (due > _nowMs && (earliest is null || due < earliest)) earliest = due;
            }

            return earliest;
        }
    }

    bool HasSeenUpdate { get; set; }

    List<Operation> Open => _execution.Open;

    bool IsFull => _entries.Count >= WorkflowLimits.BatchEntries || _bytes >= WorkflowLimits.BatchBytes;

    /// <summary>Returns what an attempt's result, the code or a cancellation adds to an operation, or null.</summary>
    static Entry? NextOf(Operation operation)
    {
        if (operation.NeedsRetry) return operation.NewEntry(EntryType.Retried);
        if (operation.Handler is not null) return OutcomeOf(operation);
        var result = operation.Attempt?.Result;
        if (operation.IsSatisfied) result = new Entry(operation.NewEntry(EntryType.OperationCompleted)) { Value = "true" };
        if (!operation.IsCanceled) return result?.Clone();
        if (operation.Kind == OperationKind.Child) return CancelChild(operation);

        // Compensation must not overlap with the step that it undoes. A call needs no wait, because it cannot commit after this entry.
        if (operation is { Kind: OperationKind.Step, Attempt: not null } && result is null) return null;
        return new Entry(operation.NewEntry(EntryType.OperationCanceled)) { Value = result?.Value ?? "", Changed = { result?.Changed ?? [] } };
    }

    static Entry? OutcomeOf(Operation update)
    {
        if (update.Handler is not { IsCompleted: true } handler) return null;
        try
        {
            return new Entry(update.NewEntry(EntryType.OperationCompleted)) { Value = handler.GetAwaiter().GetResult() };
        }
        catch (Exception e)
        {
            return new Entry(update.NewEntry(EntryType.OperationFailed)) { Error = WorkflowError.Of(e) };
        }
    }

    static Entry Unfinished(Operation update) => new(update.NewEntry(EntryType.OperationFailed)) { Error = UpdateStore.Unfinished };

    static Entry? CancelChild(Operation operation) => operation is { IsCancelSent: false, Scheduled: { } scheduled }
        ? new Entry(operation.NewEntry(EntryType.CancelSent)) { Child = scheduled.Child.Clone() }
        : null;

    Entry Deliver(SignalWorkflow signal, string name, Operation wait, Type type)
    {
        var entry = new Entry(wait.NewEntry(EntryType.OperationCompleted)) { Name = name, Value = SignalTypes.JsonOf(signal) };

        // If a serialized signal does not fit, the code is wrong, and the instance pauses until a deployment. A user's mistake must not do that.
        if (signal.IsSerialized) return entry;
        try
        {
            entry.Value = Payload.Of(type).Normalize(signal.Value, "signal");
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            entry.Type = EntryType.SignalRejected;
            entry.Error = WorkflowError.Of(e.Message);
        }

        return entry;
    }

    static bool NeedsRunner(Entry entry) => entry.Type is not (EntryType.Scheduled or EntryType.PermitRequested);

    bool NeedsRunner(Operation operation) => operation.IsActive(_nowMs) || operation is { IsCanceled: true, IsCancelSent: false };

    Entry Schedule(Operation operation)
    {
        var entry = WithItem(operation, EntryType.Scheduled);
        entry.DueMs = operation.DeadlineMs(_nowMs) ?? 0;
        entry.IsShielded = operation.IsShielded;
        entry.Child = operation.Child?.Clone();
        entry.Value = operation.Input;
        return entry;
    }

    Entry WithItem(Operation operation, EntryType type)
    {
        var entry = operation.NewEntry(type);
        entry.Item = _execution.Items.Describe(operation);
        entry.ItemHash = operation.ItemHash;
        return entry;
    }

    /// <summary>Their times decide, so that a late runner gives the same result as a prompt one.</summary>
    void AddRequestOrTimers(WorkflowGrain grain)
    {
        var waiting = Open.FindAll(operation => operation is { IsCanceled: false, IsSatisfied: false, Body: null });
        var listening = waiting.FindAll(wait => !wait.HasLostRace);
        var signal = grain.Inbox.FindOldest(listening);
        var update = grain.Updates.Oldest;
        if (update?.Number < signal?.Number) signal = null;
        OfferedSignal = (signal?.Number ?? update?.Number) - 1 ?? grain.State.LastSignal;

        var untilMs = Math.Min(_nowMs, (signal?.Signal.TimeMs ?? update?.Request.Update.TimeMs) - 1 ?? _nowMs);
        var due = waiting.FindAll(operation => operation.DeadlineMs(_nowMs) <= untilMs);
        if (due.Count > 0) AddTimers(due);
        else if (signal is not null) AddSignal(signal, listening, grain.Inbox);
        else if (update is not null) AddUpdate(update, grain.Updates);
    }

    void AddTimers(List<Operation> due)
    {
        foreach (var operation in due.OrderBy(operation => operation.DeadlineMs(_nowMs))) Add(operation.NewEntry(EntryType.OperationCompleted));
    }

    /// <summary>An older wait may have lost a race inside another method, where nothing shows that, so the newest one gets the signal.</summary>
    void AddSignal(SignalInbox.Buffered oldest, List<Operation> listening, SignalInbox inbox)
    {
        foreach (var wait in Enumerable.Reverse(listening).Where(wait => wait.Key == oldest.Signal.Key))
        {
            if (wait.Signals?.GetValueOrDefault(oldest.Name) is not { } type || !SignalTypes.Is(oldest.Signal, type)) continue;
            inbox.Remove(oldest);
            Add(Deliver(oldest.Signal, oldest.Name, wait, type));
            return;
        }
    }

    /// <summary>Without a current verdict, the runner validates the update after this turn.</summary>
    void AddUpdate(UpdateStore.Pending update, UpdateStore updates)
    {
        HasSeenUpdate = true;
        if (_execution.Verdict is not { } verdict || verdict.Id != update.Request.Id || verdict.Position != _execution.Position) return;
        updates.Remove(update, verdict.Rejection);
        if (verdict.Accepted is { } accepted) Add(accepted.Clone());
    }

    void AddPermitRequests(int maxSteps)
    {
        if (!Open.Exists(operation => operation.NextLimit is not null)) return;
        var steps = Open.Count(operation => operation.Permits > 0 || operation.AwaitsPermit);
        foreach (var step in Open.Where(operation => operation is { Attempt: null, IsCanceled: false, AwaitsPermit: false }))
        {
            if (step.NextLimit is not { } limit || !step.IsDue(_nowMs) || (step.Permits == 0 && ++steps > maxSteps)) continue;
            Add(new Entry(step.NewEntry(EntryType.PermitRequested)) { Limit = limit.Clone() });
        }
    }

    void Add(Entry entry)
    {
        if (IsFull) return;
        _entries.Add(entry);
        _bytes += entry.CalculateSize();
    }
}
