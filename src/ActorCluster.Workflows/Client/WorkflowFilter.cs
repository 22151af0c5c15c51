namespace ActorCluster.Workflows;

/// <summary>Selects the instances of a workflow that meet all the conditions that are set.</summary>
public sealed record WorkflowFilter
{
    /// <summary>Gets the status.</summary>
    public WorkflowStatus? Status { get; init; }

    /// <summary>Gets the version of the current run.</summary>
    public int? Version { get; init; }

    /// <summary>Gets the key from <see cref="StartOptions.BusinessKey"/> or <see cref="WorkflowContext.SetBusinessKey"/>.</summary>
    public string? BusinessKey { get; init; }

    /// <summary>Gets the earliest time of the start.</summary>
    public DateTimeOffset? StartedFrom { get; init; }

    /// <summary>Gets the time before which the instance has started.</summary>
    public DateTimeOffset? StartedBefore { get; init; }

    internal IAsyncEnumerable<WorkflowInfo> Select(IGrainCaller grains, string name) => QueryOf(grains, name)
        .Where(found => !found.State.IsOnlyRemembered && (Version is null || found.State.Version == Version))
        .Select(found => new WorkflowInfo(name, found.Identity, found.State));

    /// <summary>Returns a query with all conditions, except for a version without a status.</summary>
    internal GrainQuery<InstanceState> QueryOf(IGrainCaller grains, string name)
    {
        var query = grains.Query<InstanceState>(WorkflowType.KindOf(name));
        if (BusinessKey is { } key) query = query.Where(state => state.BusinessKey == key);
        if ((Status?)Status is { } status) query = query.Where(state => state.Status == status);

        // The index has the version only after the status.
        if (Status is not null && Version is { } version) query = query.Where(state => state.Version == version);
        if (StartedFrom?.ToUnixTimeMilliseconds() is { } fromMs) query = query.Where(state => state.StartedMs >= fromMs);
        if (StartedBefore?.ToUnixTimeMilliseconds() is { } beforeMs) query = query.Where(state => state.StartedMs > 0 && state.StartedMs < beforeMs);
        return query;
    }
}
