namespace ActorCluster.Workflows;

/// <summary>Shows what an instance waits for, and what waits for it.</summary>
public sealed class WorkflowInspection
{
    internal WorkflowInspection(WorkflowInfo info, Inspection found)
    {
        Info = info;
        Waiting = [.. found.Waiting.Select(operation => new WorkflowWait(operation))];
        WaitingCount = found.WaitingCount;
        Signals = [.. found.Signals.Select(signal => new WorkflowSignal(signal))];
    }

    /// <summary>Gets the instance's status.</summary>
    public WorkflowInfo Info { get; }

    /// <summary>Gets up to 100 of the open operations, from the oldest.</summary>
    public IReadOnlyList<WorkflowWait> Waiting { get; }

    /// <summary>Gets the number of all open operations.</summary>
    public int WaitingCount { get; }

    /// <summary>Gets the signals that no wait has consumed, from the oldest. An instance that has ended keeps them.</summary>
    public IReadOnlyList<WorkflowSignal> Signals { get; }
}

/// <summary>An operation that has no outcome yet.</summary>
public sealed class WorkflowWait
{
    internal WorkflowWait(OpenOperation operation)
    {
        Scheduled = new WorkflowEntry(operation.Scheduled);
        Delay = operation.Last is { } last ? new WorkflowEntry(last) : null;
        Checkpoint = operation.Checkpoint?.Value;
    }

    /// <summary>Gets its first entry.</summary>
    public WorkflowEntry Scheduled { get; }

    /// <summary>Gets the failed attempt or the request to a limit that precedes its next attempt, or null.</summary>
    public WorkflowEntry? Delay { get; }

    /// <summary>Gets the last checkpoint of a step as JSON, or null.</summary>
    public string? Checkpoint { get; }
}

/// <summary>A signal that no wait has consumed.</summary>
public sealed class WorkflowSignal
{
    readonly BufferedSignal _signal;

    internal WorkflowSignal(BufferedSignal signal) => _signal = signal;

    /// <summary>Gets the number by which <see cref="IWorkflowHandle.RemoveSignalAsync"/> removes it.</summary>
    public long Number => _signal.Number;

    /// <summary>Gets the name of its type.</summary>
    public string Name => _signal.Name;

    /// <summary>Gets its key, or null.</summary>
    public string? Key => _signal.Key.Length > 0 ? _signal.Key : null;

    /// <summary>Gets its value as JSON.</summary>
    public string Value => _signal.Value;

    /// <summary>Gets when it was accepted.</summary>
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(_signal.TimeMs);
}
