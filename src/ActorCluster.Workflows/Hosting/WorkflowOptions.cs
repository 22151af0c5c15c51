namespace ActorCluster.Workflows;

/// <summary>The limits of the workflows on one node. Set them with <c>services.Configure&lt;WorkflowOptions&gt;</c>.</summary>
public sealed class WorkflowOptions
{
    /// <summary>The share of a history's limits at which a warning is raised.</summary>
    internal const double LongHistory = 0.2;

    internal static readonly TimeSpan DefaultBlockingTime = TimeSpan.FromSeconds(5);

    static readonly TimeSpan ShortestRetention = TimeSpan.FromSeconds(1);
    static readonly TimeSpan LongestRetention = TimeSpan.FromDays(36_500);

    /// <summary>
    /// Gets or sets how long an instance and its ID are kept after it has ended. The default is 7 days. A change applies only to the instances that
    /// end afterward.
    /// </summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromDays(7);

    /// <summary>
    /// Gets the retention of individual workflows by their names, which replaces <see cref="Retention"/>. The application does not start if it hosts
    /// no workflow with one of these names.
    /// </summary>
    public IDictionary<string, TimeSpan> RetentionByWorkflow { get; } = new Dictionary<string, TimeSpan>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Gets or sets how long signals wait for their instance to start. For the same time after its retention, the ID of an instance that has waited
    /// for signals rejects them, so that a late one cannot reach the next instance. The default is 30 days.
    /// </summary>
    public TimeSpan SignalRetention { get; set; } = TimeSpan.FromDays(30);

    /// <summary>Gets or sets how long workflow code can run between two awaits, before its instance pauses. The default is 5 seconds.</summary>
    public TimeSpan MaxBlockingTime { get; set; } = DefaultBlockingTime;

    /// <summary>
    /// Gets or sets whether the code is replayed after every operation, which exposes code that works only without a replay. By default, that is
    /// done for workflows that are registered without a service container, as in tests.
    /// </summary>
    public bool? ReplaysAfterEveryOperation { get; set; }

    /// <summary>Gets or sets how many instances can have their code in memory. Further ones wait. The default is 2,000.</summary>
    public int MaxRunners { get; set; } = 2_000;

    /// <summary>
    /// Gets or sets the estimated memory for the values of those instances. Further ones wait, but one large instance can always run. The default
    /// is an eighth of the process's memory.
    /// </summary>
    public long MaxRunnerBytes { get; set; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    /// <summary>Gets or sets how many steps and calls can run. Further ones wait. The default is 1,000.</summary>
    public int MaxSteps { get; set; } = 1_000;

    /// <summary>Gets or sets how many steps of one instance can run. Further ones wait. The default is 100.</summary>
    public int MaxStepsPerInstance { get; set; } = 100;

    /// <summary>Gets or sets how many calls with one name can run, in all instances of a workflow. Further ones wait. The default is 32.</summary>
    public int MaxCallsPerName { get; set; } = 32;

    /// <summary>
    /// Gets or sets how often an instance can lose its node or run out of memory without making progress, before it pauses. The default is 20.
    /// </summary>
    public int MaxRecoveries { get; set; } = 20;

    /// <summary>Gets or sets the number of entries at which an instance pauses. An operation has at least two. The default is 50,000.</summary>
    public int MaxHistoryEntries { get; set; } = 50_000;

    /// <summary>Gets or sets the size of the history at which an instance pauses. The default is 32 MiB.</summary>
    public int MaxHistoryBytes { get; set; } = 32 * 1024 * 1024;

    internal TimeSpan RetentionOf(string workflow) => RetentionByWorkflow.TryGetValue(workflow, out var own) ? own : Retention;

    /// <summary>A misspelled name would silently leave a workflow with the default retention.</summary>
    internal void CheckNames(IEnumerable<string> hosted)
    {
        if (RetentionByWorkflow.Keys.Except(hosted, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is not { } unknown) return;
        throw new InvalidOperationException(
            $"{nameof(RetentionByWorkflow)} names the workflow '{unknown}', which this application does not host; expected one of "
            + $"{string.Join(", ", hosted)}. Correct the name, or remove it.");
    }

    internal WorkflowOptions Checked()
    {
        CheckRetention(Retention, nameof(Retention));
        CheckRetention(SignalRetention, nameof(SignalRetention));
        foreach (var (workflow, retention) in RetentionByWorkflow) CheckRetention(retention, $"{nameof(RetentionByWorkflow)}[{workflow}]");
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxBlockingTime, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxBlockingTime, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxRunners);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxRunnerBytes);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxSteps);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxStepsPerInstance);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxCallsPerName);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxRecoveries);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxHistoryEntries);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxHistoryEntries, 1_000_000);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxHistoryBytes);
        return this;
    }

    static void CheckRetention(TimeSpan retention, string option)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retention, ShortestRetention, option);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(retention, LongestRetention, option);
    }
}
