namespace ActorCluster.Web.Workflows;

/// <summary>A change that can be applied to a filtered set of instances. actorctl compiles this file too.</summary>
/// <param name="Name">The name of the command.</param>
/// <param name="Method">The name of the grain's method.</param>
/// <param name="Statuses">The statuses to which it applies, which must be consecutive.</param>
sealed record BatchAction(string Name, string Method, params InstanceStatus[] Statuses)
{
    /// <summary>The maximum number of instances that are changed at a time.</summary>
    public const int Concurrency = 16;

    public static BatchAction Cancel { get; } = new("cancel", "CancelWorkflow", InstanceStatus.Running, InstanceStatus.Paused);

    public static BatchAction Terminate { get; } =
        new("terminate", "TerminateWorkflow", InstanceStatus.NotStarted, InstanceStatus.Running, InstanceStatus.Paused);

    public static BatchAction Resume { get; } = new("resume", "ResumeWorkflow", InstanceStatus.Paused);

    public static BatchAction Retry { get; } = new("retry", "RetryWorkflow", InstanceStatus.Failed);

    public static BatchAction? Find(string? name) => Array.Find([Cancel, Terminate, Resume, Retry], action => action.Name == name);

    /// <summary>Selects the instances that match a filter, and to which the action applies.</summary>
    /// <exception cref="FormatException">The action does not apply to the filter's status.</exception>
    public GrainQuery Select(GrainQuery instances, WorkflowFilter filter)
    {
        if (filter.Status is { } status && !Statuses.Contains(status))
            throw new FormatException($"Cannot {Name} instances with the status {status}; expected {string.Join(" or ", Statuses)}");
        return filter.Status is not null || Statuses.Length == 1
            ? (filter with { Status = filter.Status ?? Statuses[0] }).Select(instances)
            : filter.Select(instances).Where($"status >= {Statuses[0]} and status <= {Statuses[^1]}");
    }
}
