namespace ActorCluster.Workflows;

/// <summary>Finds the variables that a running attempt changes. This class is thread-safe.</summary>
sealed class ChangeWatch(WorkflowData data, IReadOnlyList<Variable> variables, DataHasher hasher)
{
    readonly Lock _gate = new();
    readonly ulong[] _hashes = [.. variables.Select(variable => hasher.Of(variable.Value))];
    readonly SortedSet<string> _changed = new(StringComparer.Ordinal);
    bool _isSuspended;
    volatile bool _hasEnded;

    public bool HasEnded => _hasEnded;

    /// <summary>Notes the changes so far, because workflow code is about to run, whose own changes a replay reproduces.</summary>
    public void Suspend(DataHasher current)
    {
        lock (_gate)
        {
            Compare(current);
            _isSuspended = true;
        }
    }

    /// <summary>Accepts the variables as workflow code has left them.</summary>
    public void Resume(DataHasher current)
    {
        lock (_gate)
        {
            for (var index = 0; index < _hashes.Length; index++) _hashes[index] = current.Of(variables[index].Value);
            _isSuspended = false;
        }
    }

    /// <summary>Returns the names of the changed variables.</summary>
    public IReadOnlyList<string> End()
    {
        lock (_gate)
        {
            if (!_isSuspended) Compare(data.NewHasher());
            _hasEnded = true;
            return [.. _changed];
        }
    }

    void Compare(DataHasher current)
    {
        for (var index = 0; index < _hashes.Length; index++)
        {
            if (current.Of(variables[index].Value) != _hashes[index]) _changed.Add(variables[index].Name);
        }
    }
}
