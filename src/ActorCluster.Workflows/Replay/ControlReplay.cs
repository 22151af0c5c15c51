namespace ActorCluster.Workflows;

/// <summary>
/// A second execution of the same entries, in which no step runs. It shows which changes are the workflow code's own, and which objects all
/// executions share. It starts only when the data of a running attempt changes, and applies each entry once. One thread at a time may read it.
/// </summary>
sealed class ControlReplay(Func<Execution> start)
{
    readonly Lock _gate = new();
    readonly Queue<Entry> _unapplied = new();
    Execution? _execution;
    int _position;

    public bool HasStarted => _execution is not null;

    /// <summary>Adds the next entry, unless it is already added.</summary>
    public void Add(Entry entry)
    {
        if (entry.Position <= _position) return;
        _position = entry.Position;
        lock (_gate) _unapplied.Enqueue(entry);
    }

    /// <summary>Returns the variables of an open operation, or none if the replay does not get that far.</summary>
    public IReadOnlyList<Variable> VariablesOf(int operation)
    {
        _execution ??= start();
        while (Next() is { } entry) _execution.Apply(entry);
        return _execution.Fault is null ? _execution.Find(operation)?.Variables ?? [] : [];
    }

    /// <summary>Returns the hash of a value that those variables reach.</summary>
    public ulong HashOf(object? value) => _execution!.Shared.Data.NewHasher().Of(value);

    Entry? Next()
    {
        lock (_gate) return _unapplied.TryDequeue(out var entry) ? entry : null;
    }
}
