namespace ActorCluster.Workflows;

/// <summary>What an entry of a history records.</summary>
public enum WorkflowEntryType
{
    /// <summary>The run has started. The value is its input.</summary>
    Started,

    /// <summary>The code has begun an operation.</summary>
    Scheduled,

    /// <summary>An operation has completed. The value is its result or its signal.</summary>
    OperationCompleted,

    /// <summary>An operation has failed.</summary>
    OperationFailed,

    /// <summary>An operation was canceled.</summary>
    OperationCanceled,

    /// <summary>An attempt has failed, and another will follow.</summary>
    AttemptFailed,

    /// <summary>The code was notified that the instance is canceled.</summary>
    CancelRequested,

    /// <summary>A cancellation was sent to a child.</summary>
    CancelSent,

    /// <summary>The JSON of a signal did not fit its type. The wait continues.</summary>
    SignalRejected,

    /// <summary>The code has taken the new branch of a patch.</summary>
    Patched,

    /// <summary>The instance has lost its node while it had work in progress, or an operation continues with other values.</summary>
    Recovered,

    /// <summary>The instance was paused.</summary>
    WorkflowPaused,

    /// <summary>The instance was resumed.</summary>
    Resumed,

    /// <summary>The instance was restarted from an operation.</summary>
    Restarted,

    /// <summary>The instance has ended. The value is its result.</summary>
    Ended,

    /// <summary>The instance, or one of its failed operations, was retried.</summary>
    Retried,

    /// <summary>The run has ended while the operation was open. The entry has an error if the operation had not started.</summary>
    Abandoned,

    /// <summary>A step waits for a limit.</summary>
    PermitRequested,

    /// <summary>A limit has admitted a step.</summary>
    PermitGranted,

    /// <summary>An operator has removed a buffered signal.</summary>
    SignalRemoved,
}

/// <summary>The kinds of operations.</summary>
public enum WorkflowOperationKind
{
    /// <summary>The entry concerns the whole instance.</summary>
    None,

    /// <summary>The operation is a step.</summary>
    Step,

    /// <summary>The operation calls grains.</summary>
    Call,

    /// <summary>The operation waits for a time.</summary>
    Delay,

    /// <summary>The operation waits for a signal.</summary>
    Signal,

    /// <summary>The operation runs a child workflow.</summary>
    Child,

    /// <summary>The operation waits for a condition.</summary>
    Condition,

    /// <summary>The operation is the handler of an update.</summary>
    Update,
}

/// <summary>One entry of a workflow's history.</summary>
public sealed record WorkflowEntry
{
    readonly Entry _entry;

    internal WorkflowEntry(Entry entry) => _entry = entry;

    /// <summary>Gets the position in the history, from 1.</summary>
    public int Position => _entry.Position;

    /// <summary>Gets what the entry records.</summary>
    public WorkflowEntryType Type => (WorkflowEntryType)_entry.Type;

    /// <summary>Gets when the entry was recorded.</summary>
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(_entry.TimeMs);

    /// <summary>Gets the number of the operation, from 1, or 0 if the entry concerns the whole instance.</summary>
    public int Operation => _entry.Operation;

    /// <summary>Gets the kind of the operation.</summary>
    public WorkflowOperationKind Kind => (WorkflowOperationKind)_entry.Kind;

    /// <summary>Gets the name of the operation or the patch.</summary>
    public string Name => _entry.Name;

    /// <summary>Gets an input, a result or a signal as JSON, or null.</summary>
    public string? Value => _entry.Value.Length > 0 ? _entry.Value : null;

    /// <summary>Gets the error, or null.</summary>
    public WorkflowError? Error => _entry.Error is { } error ? new WorkflowError(error) : null;

    /// <summary>Gets the number of the attempt that has ended, from 1, or 0.</summary>
    public int Attempt => _entry.Attempt;

    /// <summary>Gets when a delay or a wait ends, or the next attempt starts, or null.</summary>
    public DateTimeOffset? Due => _entry.DueMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(_entry.DueMs) : null;

    /// <summary>Gets the ID of a child that is scheduled, or null.</summary>
    public string? ChildId => _entry.Child?.Id;

    /// <summary>Gets a short text of the values that a scheduled operation uses, or null. It has only values that the history shows anyway.</summary>
    public string? Item => _entry.Item.Length > 0 ? _entry.Item : null;

    /// <summary>Gets the key of a signal or the ID of an update, or null.</summary>
    public string? Key => _entry.Key.Length > 0 ? _entry.Key : null;

    /// <summary>Gets the name of the limit that an entry about a permit concerns, with a slash and its key if it has one, or null.</summary>
    public string? Limit => _entry.Limit is { } rule ? LimitGrain.IdentityOf(rule) : null;

    /// <summary>Gets whether a restart or a retry has discarded the entry.</summary>
    public bool IsDiscarded => _entry.IsDiscarded;
}
