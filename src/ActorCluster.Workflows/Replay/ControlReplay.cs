namespace ActorCluster.Workflows;

/// <summary>
/// A second execution of the same entries, in which no step runs. It shows which changes to a variable are the workflow code's own. It starts only
/// when a variable of a running attempt changes while that code runs, and applies each entry once.
/// </summary>
sealed class ControlReplay(Func<Execution> start)
{
    readonly Queue<Entry> _unapplied = new();
    Execution? _execution;
    DataHasher? _hasher;

    public bool HasStarted => _execution is not null;

    public void Add(Entry entry)
    {
        _unapplied.Enqueue(entry);
        _hasher = null;
    }

    /// <summary>Returns the hash of a variable of an open operation, or null if the replay does not get that far.</summary>
    public ulong? HashOf(int operation, int variable)
    {
        _execution ??= start();
        while (_unapplied.TryDequeue(out var entry)) _execution.Apply(entry);
        if (_execution.Fault is not null || _execution.Find(operation)?.Variables.ElementAtOrDefault(variable) is not { } found) return null;
        return (_hasher ??= _execution.Shared.NewHasher()).Of(found.Value);
    }
}
