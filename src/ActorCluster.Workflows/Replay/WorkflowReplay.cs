using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Workflows;

/// <summary>Checks changed workflow code against the histories of real instances, without a cluster.</summary>
public static class WorkflowReplay
{
    /// <summary>Replays a history. No step, call or child runs, so the workflow's services are not used.</summary>
    /// <param name="history">The history, from a handle or from <see cref="WorkflowHistory.Parse"/>.</param>
    /// <param name="workflow">A new object of the workflow's class.</param>
    /// <exception cref="ArgumentException">The history belongs to another workflow or version.</exception>
    /// <exception cref="WorkflowReplayException">The code would pause the instance, or would not end it as the history does.</exception>
    public static void Verify(WorkflowHistory history, Workflow workflow)
    {
        var type = WorkflowType.Of(workflow.GetType());
        var recorded = history.Recorded;
        if (type.Name != recorded.Workflow || type.Version != recorded.State.Version)
        {
            throw new ArgumentException(
                $"The history is of '{recorded.Workflow}' version {recorded.State.Version}, but the class is '{type.Name}' version {type.Version}.",
                nameof(workflow));
        }

        var execution = new Execution(type, () => workflow, recorded.Id, recorded.State, NullLogger.Instance);
        foreach (var entry in recorded.Entries) execution.Apply(entry);
        if (execution.Fault is { } fault) throw new WorkflowReplayException(fault);
        if (execution.UnconfirmedOrder is { } name) throw new WorkflowReplayException(Items.Unconfirmed(name));

        var status = recorded.State.Status;
        if (!recorded.State.HasEnded || status == Status.Terminated || execution.Ending?.Status == status) return;
        var actual = execution.Ending switch
        {
            null => $"waits for the {execution.Open[^1]}",
            { Type: EntryType.Started } => "continues as new",
            var end => $"ends as {end.Status}",
        };
        throw new WorkflowReplayException($"The history ends as {status}, but the code {actual}");
    }
}

/// <summary>The exception that is thrown when workflow code does not match a history.</summary>
public sealed class WorkflowReplayException : Exception
{
    internal WorkflowReplayException(string message) : base(message)
    {
    }
}
