namespace ActorCluster.Workflows;

/// <summary>Tracks what the steps and calls of one execution share with its code, because a replay does not reproduce their changes.</summary>
sealed class SharedData(Workflow workflow)
{
    readonly WorkflowData _data = new(workflow);
    readonly List<(int Operation, ChangeWatch Watch)> _watches = [];

    public DataClasses Classes => _data.Classes;

    public ReplacedObjects Replaced { get; } = new();

    public DataHasher NewHasher() => _data.NewHasher();

    public List<Variable> VariablesOf(Delegate code) => _data.VariablesOf(code);

    /// <summary>Starts to watch an attempt, or returns null if it shares nothing.</summary>
    public ChangeWatch? Watch(Operation operation, DataHasher hasher)
    {
        if (operation.Variables.Count == 0) return null;
        _watches.Add((operation.Number, new ChangeWatch(_data, operation.Variables, hasher)));
        return _watches[^1].Watch;
    }

    /// <summary>Starts to watch code that runs while no other workflow code does.</summary>
    public ChangeWatch Watch(Delegate code) => new(_data, VariablesOf(code), NewHasher());

    /// <summary>Returns the changed variables on which later code can depend, because the step's result has not replaced them.</summary>
    /// <param name="step">The step, whose result the code has seen.</param>
    /// <param name="changed">The variables that it has changed, with their values from before the code saw the result.</param>
    public List<Variable> FindKeptChanges(Operation step, List<(Variable Variable, object? Value)> changed)
    {
        var replaced = new HashSet<object>(ReferenceEqualityComparer.Instance);
        foreach (var (variable, value) in changed.Where(old => !IsKept(old)))
        {
            if (value is not (null or ValueType or string) && replaced.Add(value)) Replaced.Add(value, variable, step);
        }

        // The owner of a replaced object is only another reference to it.
        return [.. changed.Where(old => IsKept(old) && !ContainsAny(old.Value, replaced)).Select(old => old.Variable)];

        static bool IsKept((Variable Variable, object? Value) old) => Variable.IsSame(old.Variable.Value, old.Value);
    }

    /// <summary>Drops the watch of an operation that has its outcome. That of a call can arrive before its attempt has ended.</summary>
    public void StopWatching(int operation) => _watches.RemoveAll(watched => watched.Operation == operation);

    /// <summary>Prepares for workflow code to run.</summary>
    public void SuspendWatches()
    {
        _watches.RemoveAll(watched => watched.Watch.HasEnded);
        if (_watches.Count == 0) return;
        var hasher = NewHasher();
        foreach (var (_, watch) in _watches) watch.Suspend(hasher);
    }

    public void ResumeWatches(DataHasher hasher, ControlReplay control)
    {
        foreach (var (operation, watch) in _watches) watch.Resume(hasher, variable => control.HashOf(operation, variable));
    }

    bool ContainsAny(object? owner, HashSet<object> parts)
    {
        if (parts.Count == 0) return false;
        var hasher = NewHasher();
        hasher.Of(owner);
        return parts.Overlaps(hasher.Objects);
    }
}
