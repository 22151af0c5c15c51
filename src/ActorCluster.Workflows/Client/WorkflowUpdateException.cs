namespace ActorCluster.Workflows;

/// <summary>The exception that is thrown when an update has no result.</summary>
public sealed class WorkflowUpdateException : Exception
{
    internal WorkflowUpdateException(string id, UpdateState state) : base($"The update '{id}' {Describe(state)}")
    {
        UpdateId = id;
        IsRejected = state.Status == UpdateStatus.Rejected;
        Error = state.Error is { } error ? new WorkflowError(error) : null;
    }

    /// <summary>Gets the ID of the update.</summary>
    public string UpdateId { get; }

    /// <summary>Gets whether the handler has not run and never will, so that the update has changed nothing.</summary>
    public bool IsRejected { get; }

    /// <summary>Gets what the validator or the handler has thrown, or null if the outcome is not known.</summary>
    public WorkflowError? Error { get; }

    static string Describe(UpdateState state) => state.Status switch
    {
        UpdateStatus.Rejected => $"was rejected: {state.Error.Message}",
        UpdateStatus.Failed => $"has failed: {state.Error.Message}",
        UpdateStatus.Unknown => "was submitted, but its outcome is no longer kept.",
        _ => "waits, because the workflow is paused. It continues with the workflow; send it again with this ID to get its outcome.",
    };
}
