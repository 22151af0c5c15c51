namespace ActorCluster.Workflows;

/// <summary>
/// Decides the next entries of a journal whose code has seen all earlier ones. It does not change the execution, so a failed commit can be retried.
/// Invariant: a signal or a cancellation is the first entry of its commit that resumes the code, so it reaches operations that are still open.
/// </summary>
sealed class Decision
{
    readonly Execution _execution;
    readonly long _nowMs;
    readonly List<Entry> _entries = [];
    int _bytes;

    public Decision(Execution execution, SignalInbox inbox, bool isCancelPending, long nowMs)
    {
        _execution = execution;
        _nowMs = nowMs;
        Add(Open.Where(operation => operation.Scheduled is null).Select(Schedule));
        if (IsFull) return;
        if (isCancelPending && Open.Any(operation => !operation.IsShielded))
        {
            Add([new Entry { Type = EntryType.CancelRequested }]);
            return;
        }

        AddSignalOrTimers(inbox);
        Add(Open.Select(NextOf).OfType<Entry>());
    }

    public IReadOnlyList<Entry> Entries => _entries;

    /// <summary>Gets whether the runner has more to do after this commit, without any further event.</summary>
    public bool IsBusy => IsFull || _entries.Exists(entry => entry.Type != EntryType.Scheduled) || Open.Any(NeedsRunner);

    /// <summary>Gets when the next delay, wait or pause between attempts ends, or null.</summary>
    public long? NextDueMs => Open.Select(operation => operation.Retry?.DueMs ?? operation.DeadlineMs(_nowMs)).Where(due => due > _nowMs).Min();

    IEnumerable<Operation> Open => _execution.Open;

    bool IsFull => _entries.Count >= WorkflowLimits.BatchEntries || _bytes >= WorkflowLimits.BatchBytes;

    /// <summary>Returns what an attempt's result or a cancellation adds to an operation, or null.</summary>
    public static Entry? NextOf(Operation operation)
    {
        var result = operation.Attempt?.Result;
        if (!operation.IsCanceled) return result?.Clone();
        if (operation.Kind == OperationKind.Child) return CancelChild(operation);

        // Compensation must not overlap with the step that it undoes. A call needs no wait, because it cannot commit after this entry.
        if (operation is { Kind: OperationKind.Step, Attempt: not null } && result is null) return null;
        var canceled = operation.NewEntry(EntryType.OperationCanceled);
        canceled.Value = result?.Value ?? "";
        return canceled;
    }

    static Entry? CancelChild(Operation operation) => operation is { IsCancelSent: false, Scheduled: { } scheduled }
        ? new Entry(operation.NewEntry(EntryType.CancelSent)) { Child = scheduled.Child.Clone() }
        : null;

    static Entry Deliver(SignalWorkflow signal, string name, Operation wait, Type type)
    {
        var entry = new Entry(wait.NewEntry(EntryType.OperationCompleted)) { Name = name, Value = SignalTypes.JsonOf(signal) };

        // If a serialized signal does not fit, the code is wrong, and the instance pauses until a deployment. A user's mistake must not do that.
        if (signal.IsSerialized) return entry;
        try
        {
            entry.Value = Payload.Of(type).Normalize(signal.Value, "signal");
        }
        catch (Exception e)
        {
            entry.Type = EntryType.SignalRejected;
            entry.Error = WorkflowError.Of(e.Message);
        }

        return entry;
    }

    bool NeedsRunner(Operation operation) => operation.IsActive(_nowMs) || operation is { IsCanceled: true, IsCancelSent: false };

    Entry Schedule(Operation operation) => new(operation.NewEntry(EntryType.Scheduled))
    {
        DueMs = operation.DeadlineMs(_nowMs) ?? 0,
        IsShielded = operation.IsShielded,
        Child = operation.Child?.Clone(),
        Value = operation.Input,
    };

    /// <summary>Their times decide, so that a late runner gives the same result as a prompt one.</summary>
    void AddSignalOrTimers(SignalInbox inbox)
    {
        var waiting = Open.Where(operation => !operation.IsCanceled && operation.Body is null).ToList();
        if (waiting.Count == 0) return;
        var oldest = inbox.FindOldest(waiting);
        var untilMs = oldest is null ? _nowMs : Math.Min(_nowMs, oldest.Signal.TimeMs - 1);
        var due = waiting.FindAll(operation => operation.DeadlineMs(_nowMs) <= untilMs);
        Add(due.OrderBy(operation => operation.DeadlineMs(_nowMs)).Select(operation => operation.NewEntry(EntryType.OperationCompleted)));
        if (oldest is null || due.Count > 0) return;

        // An older wait may have lost a Task.WhenAny, in which case no code would see the signal.
        foreach (var wait in Enumerable.Reverse(waiting))
        {
            if (wait.Signals?.GetValueOrDefault(oldest.Name) is not { } type || !SignalTypes.Is(oldest.Signal, type)) continue;
            inbox.Remove(oldest);
            Add([Deliver(oldest.Signal, oldest.Name, wait, type)]);
            return;
        }
    }

    void Add(IEnumerable<Entry> entries)
    {
        foreach (var entry in entries.TakeWhile(_ => !IsFull))
        {
            _entries.Add(entry);
            _bytes += entry.CalculateSize();
        }
    }
}
