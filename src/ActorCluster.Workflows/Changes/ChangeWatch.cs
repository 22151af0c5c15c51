namespace ActorCluster.Workflows;

/// <summary>Collects what changes in the variables of an attempt or a validator. The lock of its <see cref="SharedData"/> guards it.</summary>
/// <param name="shared">The data of the execution.</param>
/// <param name="operation">The step or the call, or null for a validator.</param>
/// <param name="roots">The copies of the variables that it can change.</param>
sealed class ChangeWatch(SharedData shared, Operation? operation, List<ObjectCopy> roots)
{
    int _bytes;
    volatile bool _hasEnded;

    public SharedData Shared => shared;

    public Operation? Operation => operation;

    public List<ObjectCopy> Roots => roots;

    public bool HasStarted { get; set; }

    public bool IsRunning => HasStarted && !_hasEnded;

    public bool Discards => operation?.Body?.Options.DiscardsChanges != false;

    /// <summary>Gets the names of the changed variables.</summary>
    public SortedSet<string> Changed { get; } = new(StringComparer.Ordinal);

    public List<Change> Changes { get; } = [];

    /// <summary>Gets the slots through which a replay finds the changes.</summary>
    public HashSet<(ObjectCopy Owner, object? Key)> Hops { get; } = [];

    /// <summary>Gets or sets whether workflow code has replaced the value of one of the <see cref="Hops"/>.</summary>
    public bool IsOutdated { get; set; }

    /// <summary>Gets or sets why the changes cannot be recorded, or null.</summary>
    public string? Obstacle { get; set; }

    public void End() => _hasEnded = true;

    /// <exception cref="NotSupportedException">The changes are too large.</exception>
    public void Add(Change change)
    {
        var bytes = _bytes + change.CalculateSize();
        if (bytes > WorkflowLimits.ChangeBytes) throw new NotSupportedException($"The changes have more than {WorkflowLimits.ChangeBytes} bytes.");
        _bytes = bytes;
        Changes.Add(change);
    }

    /// <summary>An outcome has either all changes or none.</summary>
    public void WriteTo(Entry outcome)
    {
        if (Changed.Count > 0) outcome.Changed.Add(Changed);
        if (outcome.Type != EntryType.OperationCompleted || Discards) return;
        if (Obstacle is null) outcome.Changes.Add(Changes);
        else outcome.WhyUnrecorded = WorkflowError.Of(Obstacle).Message;
    }
}
