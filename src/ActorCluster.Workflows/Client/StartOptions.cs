namespace ActorCluster.Workflows;

/// <summary>The options for starting an instance.</summary>
public sealed record StartOptions
{
    /// <summary>Gets a key by which lists can find the instance, such as a customer's number. It has up to 200 characters.</summary>
    public string? BusinessKey { get; init => field = value is null ? null : WorkflowLimits.CheckedName(value, nameof(BusinessKey)); }

    /// <summary>Gets whether the start replaces an instance that has ended, with its history and its signals.</summary>
    public bool ReusesId { get; init; }
}
