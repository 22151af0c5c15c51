namespace ActorCluster.Workflows;

/// <summary>
/// Limits the attempts of all steps in the cluster that use the same name and key, in any workflow. If their numbers differ, as they can during a
/// deployment, those of the newest request apply.
/// </summary>
public sealed record WorkflowLimit
{
    /// <summary>Creates a limit without a key.</summary>
    /// <param name="name">The name of the limit, with up to 200 characters and no slash.</param>
    public WorkflowLimit(string name) => Name = !name.Contains('/', StringComparison.Ordinal)
        ? WorkflowLimits.CheckedName(name)
        : throw new ArgumentException($"The name '{name}' of a limit cannot contain a slash; pass that part as the key.", nameof(name));

    /// <summary>Creates a limit that each key has for itself.</summary>
    /// <param name="name">The name of the limit, with up to 200 characters and no slash.</param>
    /// <param name="key">A tenant, for example, with up to 200 characters.</param>
    public WorkflowLimit(string name, string key) : this(name) => Key = WorkflowLimits.CheckedName(key, nameof(key));

    /// <summary>Gets the name.</summary>
    public string Name { get; }

    /// <summary>Gets the key, or null.</summary>
    public string? Key { get; }

    /// <summary>Gets how many attempts can run concurrently. By default, any number can.</summary>
    public int? Concurrency { get; init => field = Positive(value, nameof(Concurrency)); }

    /// <summary>Gets how many attempts are admitted in any <see cref="Period"/>. By default, any number is.</summary>
    public int? Rate { get; init => field = Positive(value, nameof(Rate)); }

    /// <summary>Gets the period of <see cref="Rate"/>. The default is 1 second.</summary>
    public TimeSpan Period
    {
        get;
        init => field = value >= TimeSpan.FromMilliseconds(100) && value <= TimeSpan.FromDays(31)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(Period), value, "It must be between 100 milliseconds and 31 days.");
    } = TimeSpan.FromSeconds(1);

    internal LimitRule ToRule() =>
        new() { Name = Name, Key = Key ?? "", Concurrency = Concurrency ?? 0, Rate = Rate ?? 0, PeriodMs = (long)Period.TotalMilliseconds };

    static int? Positive(int? value, string name) =>
        value is null or >= 1 ? value : throw new ArgumentOutOfRangeException(name, value, "It must be at least 1.");
}
