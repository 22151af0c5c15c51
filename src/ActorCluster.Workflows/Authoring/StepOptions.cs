namespace ActorCluster.Workflows;

/// <summary>The retry policy, the timeouts and the limits of a step. They can change between deployments.</summary>
public sealed record StepOptions
{
    internal static readonly StepOptions Default = new();

    static readonly TimeSpan Longest = TimeSpan.FromDays(30);

    /// <summary>Gets how many attempts may fail before the step does. The default is 10, and 1 turns retries off.</summary>
    public int MaxAttempts
    {
        get;
        init => field = value >= 1 ? value : throw new ArgumentOutOfRangeException(nameof(MaxAttempts), value, "It must be at least 1.");
    } = 10;

    /// <summary>Gets the delay before the second attempt, which doubles for each further one. The default is 1 second.</summary>
    public TimeSpan RetryDelay { get; init => field = Checked(value, nameof(RetryDelay)); } = TimeSpan.FromSeconds(1);

    /// <summary>Gets the length beyond which the delay does not double. The default is 1 minute.</summary>
    public TimeSpan MaxRetryDelay { get; init => field = Checked(value, nameof(MaxRetryDelay)); } = TimeSpan.FromMinutes(1);

    /// <summary>Gets the function that decides whether an exception is retried. By default, all are.</summary>
    public Func<Exception, bool>? RetryWhen { get; init; }

    /// <summary>Gets the time after which an attempt is canceled and fails with a <see cref="TimeoutException"/>. By default, it has none.</summary>
    public TimeSpan? Timeout { get; init => field = value is { } time ? Checked(time, nameof(Timeout)) : null; }

    /// <summary>
    /// Gets the time without a <see cref="StepContext.Heartbeat"/> after which an attempt is canceled and fails with a
    /// <see cref="TimeoutException"/>. A step that has one also keeps running when its instance moves to another node.
    /// </summary>
    public TimeSpan? HeartbeatTimeout { get; init => field = value is { } time ? Checked(time, nameof(HeartbeatTimeout)) : null; }

    /// <summary>Gets up to four limits that must admit each attempt. An instance that waits for them uses no memory.</summary>
    public IReadOnlyList<WorkflowLimit> Limits
    {
        get;
        init
        {
            Rules = RulesOf(value);
            field = [.. value];
        }
    } = [];

    /// <summary>
    /// Gets whether no later code needs what the step changes in the workflow's variables. Otherwise, a change pauses the instance.
    /// </summary>
    public bool DiscardsChanges { get; init; }

    internal IReadOnlyList<LimitRule> Rules { get; private init; } = [];

    internal long DelayMsAfter(int attempt)
    {
        var doubled = RetryDelay.TotalMilliseconds * Math.Pow(2, Math.Min(attempt - 1, 40));
        return (long)Math.Max(RetryDelay.TotalMilliseconds, Math.Min(doubled, MaxRetryDelay.TotalMilliseconds));
    }

    /// <summary>
    /// All steps take permits in one order, so they cannot deadlock. A limit with a key comes first, so that the queue of one key does not hold the
    /// permits that all keys share. A rate comes last, because its permit cannot wait.
    /// </summary>
    static LimitRule[] RulesOf(IReadOnlyList<WorkflowLimit> limits)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limits.Count, WorkflowLimits.LimitsPerStep, nameof(Limits));
        if (limits.FirstOrDefault(limit => limit is { Concurrency: null, Rate: null }) is { } empty)
            throw new ArgumentException($"The limit '{empty.Name}' has neither a Concurrency nor a Rate.", nameof(limits));
        if (limits.DistinctBy(limit => (limit.Name, limit.Key)).Count() < limits.Count)
            throw new ArgumentException("Two limits have the same name and key. One limit can have both a Concurrency and a Rate.", nameof(limits));
        var rules = limits.Select(limit => limit.ToRule()).OrderBy(rule => rule.Concurrency == 0).ThenBy(rule => rule.Key.Length == 0);
        return [.. rules.ThenBy(LimitGrain.IdentityOf, StringComparer.Ordinal)];
    }

    static TimeSpan Checked(TimeSpan value, string name) => value >= TimeSpan.Zero && value <= Longest
        ? value
        : throw new ArgumentOutOfRangeException(name, value, $"It must be between zero and {Longest.Days} days.");
}
