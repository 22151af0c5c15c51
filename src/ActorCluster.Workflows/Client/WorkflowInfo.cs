namespace ActorCluster.Workflows;

/// <summary>The status of a workflow instance.</summary>
public enum WorkflowStatus
{
    /// <summary>The instance has not started, or its retention has expired. It may have buffered signals.</summary>
    NotStarted,

    /// <summary>The instance runs, or waits for a time, a signal or a child.</summary>
    Running,

    /// <summary>The instance waits for a deployment or an operator.</summary>
    Paused,

    /// <summary>The code has returned.</summary>
    Completed,

    /// <summary>The code has thrown.</summary>
    Failed,

    /// <summary>The code has ended because the instance was canceled.</summary>
    Canceled,

    /// <summary>The instance was ended without running its code.</summary>
    Terminated,
}

/// <summary>Describes a workflow instance at one moment.</summary>
public sealed record WorkflowInfo
{
    readonly InstanceState _state;

    internal WorkflowInfo(string name, string id, InstanceState state)
    {
        Name = name;
        Id = id;
        _state = state;
    }

    /// <summary>Gets the name of the workflow.</summary>
    public string Name { get; }

    /// <summary>Gets the ID of the instance.</summary>
    public string Id { get; }

    /// <summary>Gets the status.</summary>
    public WorkflowStatus Status => (WorkflowStatus)_state.Status;

    /// <summary>Gets why the instance is paused, has failed, was terminated or continues after a cancellation, or null.</summary>
    public string? Reason => _state.Reason.Length > 0 ? _state.Reason : null;

    /// <summary>Gets the version of the current run, or 0 before the start.</summary>
    public int Version => _state.Version;

    /// <summary>Gets when the first run started, or null.</summary>
    public DateTimeOffset? StartedAt => _state.StartedMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(_state.StartedMs) : null;

    /// <summary>Gets when the instance ended, or null.</summary>
    public DateTimeOffset? EndedAt => _state.HasEnded ? DateTimeOffset.FromUnixTimeMilliseconds(_state.StatusMs) : null;

    /// <summary>Gets the number of entries in the history.</summary>
    public int HistoryLength => _state.Entries;

    /// <summary>Gets the number of signals that no wait has consumed.</summary>
    public int BufferedSignals => _state.Signals;

    /// <summary>Gets the JSON of the last value that the code has passed to <see cref="WorkflowContext.SetStatus"/>, or null.</summary>
    public string? CustomStatus => _state.CustomStatus.Length > 0 ? _state.CustomStatus : null;

    /// <summary>Gets the key by which lists can find the instance, or null.</summary>
    public string? BusinessKey => _state.BusinessKey.Length > 0 ? _state.BusinessKey : null;

    /// <summary>Creates the description that a mock of <see cref="IWorkflowHandle.GetInfoAsync"/> returns.</summary>
    public static WorkflowInfo Create(string name, string id, WorkflowStatus status) => new(name, id, new InstanceState { Status = (Status)status });

    /// <summary>Reads <see cref="CustomStatus"/>, or returns the default value if there is none.</summary>
    public T? GetCustomStatus<T>() => CustomStatus is { } json ? (T?)Payload.Of(typeof(T)).Read(json) : default;
}
