namespace ActorCluster.Grains.Actors;

/// <summary>The limits and timeouts of the virtual actors on one node.</summary>
public sealed record GrainOptions
{
    /// <summary>A .NET timer cannot wait for more than 49 days, and two timeouts can add up.</summary>
    static readonly TimeSpan LongestTimeout = TimeSpan.FromDays(24);

    /// <summary>Gets how long an activation may go without a message before it is unloaded. The next request activates it again.</summary>
    public TimeSpan Idle { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Gets a function that reports whether the process is low on memory. By default, it uses the garbage collector's memory load. While memory is
    /// low, activations are unloaded after an eighth of their idle time. The same happens when the node is close to its activation limit.
    /// </summary>
    public Func<bool> IsMemoryShort { get; init; } = static () =>
        GC.GetGCMemoryInfo() is var memory && memory.MemoryLoadBytes >= memory.HighMemoryLoadThresholdBytes;

    /// <summary>
    /// Gets the maximum number of activations that run on this node, whichever node leads their partitions. Beyond it, the least recently used
    /// are deactivated.
    /// </summary>
    public int MaxActivations { get; init; } = 100_000;

    /// <summary>Gets how long a handler may keep running after its deadline before its activation is ended.</summary>
    public TimeSpan HandlerGrace { get; init => field = Limited(value); } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the maximum number of requests that can wait for one activation.</summary>
    public int MaxWaiting { get; init; } = 10_000;

    /// <summary>Gets how long activating a virtual actor may take.</summary>
    public TimeSpan ActivationTimeout { get; init => field = Limited(value); } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the timeout of calls that specify no deadline.</summary>
    public TimeSpan RequestTimeout { get; init => field = Limited(value); } = TimeSpan.FromSeconds(5);

    /// <summary>Gets how long a message or a reminder whose handler fails is retried before it moves to the dead-letter queue.</summary>
    public TimeSpan DeadLetterAfter { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Gets how long a message or a reminder waits for a deployment that knows its kind, method and state version before it moves to the dead-letter
    /// queue. With the default, null, it waits without a time limit.
    /// </summary>
    public TimeSpan? MaxDeploymentWait { get; init; }

    /// <summary>
    /// Gets the capacity of each partition's dead-letter queue, in bytes. While a queue is full, failing messages and reminders stay in place and are
    /// retried. The setting of the partition's leader applies.
    /// </summary>
    public long MaxDeadLetterBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Gets how many bytes of messages for one kind may wait in a partition behind deliveries that are being retried. Beyond that, turns that
    /// send to this kind fail as <c>Overloaded</c>. Each message counts 512 bytes in addition to its arguments.
    /// The limit also applies to all undelivered messages for one grain, and twice the limit to those for one kind. The node's memory can lower it.
    /// </summary>
    public long MaxBacklogBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Gets how long the handler of a reminder, a timer, a sent message or a one-way call may run, counted from its start. A method can declare its
    /// own limit with <see cref="GrainTimeoutAttribute"/>.
    /// </summary>
    public TimeSpan BackgroundTimeout { get; init => field = Limited(value); } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Gets whether a grain call throws the grain's own <c>System</c> or <c>Microsoft</c> exception, and
    /// <see cref="OperationCanceledException"/> for a canceled token, instead of a <see cref="Protocol.RequestFailedException"/>.
    /// </summary>
    public bool OriginalExceptions { get; init; }

    /// <summary>
    /// Gets whether all calls that the handlers of this node make count as <c>[Repeatable]</c>, so that they can take effect twice.
    /// <see cref="GrainKindOptions.AllowRepeatedCalls"/> takes precedence.
    /// </summary>
    public bool AllowRepeatedCalls { get; init; }

    /// <summary>
    /// Gets whether every turn searches all that a grain's fields and scoped services refer to for old copies of stored data, and fails if it has
    /// changed one. With false, nothing is searched, and such a change is lost.
    /// </summary>
    public bool CompleteCopyCheck { get; init; } = true;

    /// <summary>Gets whether a getter that is known to only read still gets a copy, so that a wrong proof fails in tests.</summary>
    internal bool? VerifiesGetters { get; init; }

    /// <summary>Gets whether in-memory grains outlast a leader. A unit test turns it off, because there a new term stands for a lost node.</summary>
    internal bool KeepsSurvivors { get; init; } = true;

    internal Model.DeliveryLimits ToDeliveryLimits() => new()
    {
        PatienceMs = (long)DeadLetterAfter.TotalMilliseconds,
        DeploymentPatienceMs = (long?)MaxDeploymentWait?.TotalMilliseconds ?? long.MaxValue,
        MaxDeadLetterBytes = MaxDeadLetterBytes,
        MaxBacklogBytes = MaxBacklogBytes,
    };

    /// <summary>Returns a time that a timer can wait for.</summary>
    internal static TimeSpan Limited(TimeSpan time) => time > LongestTimeout || time == Timeout.InfiniteTimeSpan ? LongestTimeout : time;
}
