namespace ActorCluster.Workflows;

/// <summary>Tracks what the steps and calls of one execution share with its code, because a replay does not reproduce their changes.</summary>
sealed class SharedData(Workflow workflow)
{
    readonly WorkflowData _data = new(workflow);
    readonly List<ChangeWatch> _watches = [];

    public DataClasses Classes => _data.Classes;

    public ReplacedObjects Replaced { get; } = new();

    public DataHasher NewHasher() => _data.NewHasher();

    public List<Variable> VariablesOf(Delegate code) => _data.VariablesOf(code);

    /// <summary>Starts to watch an attempt, or returns null if it shares nothing.</summary>
    public ChangeWatch? Watch(Operation operation, DataHasher hasher)
    {
        if (operation.Variables.Count == 0) return null;
        _watches.Add(new ChangeWatch(_data, operation.Variables, hasher));
        return _watches[^1];
    }

    /// <summary>Starts to watch code that runs while no other workflow code does.</summary>
    public ChangeWatch Watch(Delegate code) => new(_data, VariablesOf(code), NewHasher());

    /// <summary>Prepares for workflow code to run.</summary>
    public void SuspendWatches()
    {
        _watches.RemoveAll(watch => watch.HasEnded);
        if (_watches.Count == 0) return;
        var hasher = NewHasher();
        foreach (var watch in _watches) watch.Suspend(hasher);
    }

    public void ResumeWatches(DataHasher hasher)
    {
        foreach (var watch in _watches) watch.Resume(hasher);
    }
}
