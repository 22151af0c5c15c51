using System.Collections.Immutable;

namespace ActorCluster.Workflows;

/// <summary>Finds the variables that a running attempt changes. This class is thread-safe.</summary>
sealed class ChangeWatch(WorkflowData data, IReadOnlyList<Variable> variables, DataHasher hasher)
{
    static readonly ImmutableSortedSet<string> None = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    readonly Lock _gate = new();
    readonly ulong[] _hashes = [.. variables.Select(variable => hasher.Of(variable.Value))];
    volatile ImmutableSortedSet<string> _changed = None;
    bool _isSuspended;
    TaskCompletionSource? _resumed;
    volatile bool _hasEnded;

    public bool HasEnded => _hasEnded;

    /// <summary>Gets the names of the changed variables.</summary>
    public IReadOnlyList<string> Changed => _changed;

    /// <summary>Notes the changes so far, because workflow code is about to run, whose own changes a replay reproduces.</summary>
    public void Suspend(DataHasher current)
    {
        lock (_gate)
        {
            Compare(current);
            _isSuspended = true;
        }
    }

    /// <summary>Accepts the changes that workflow code has made. The attempt has run meanwhile, so any other change is its own.</summary>
    /// <param name="current">Reads the variables.</param>
    /// <param name="replayedHashOf">Returns the hash that the variable with an index has in a replay, or null if that is unknown.</param>
    public void Resume(DataHasher current, Func<int, ulong?> replayedHashOf)
    {
        // No attempt uses the hashes while the watch is suspended, and a replay must not run under the lock.
        for (var index = 0; index < _hashes.Length; index++)
        {
            var hash = current.Of(variables[index].Value);
            if (hash != _hashes[index] && hash != replayedHashOf(index)) Add(variables[index]);
            _hashes[index] = hash;
        }

        Release();
    }

    /// <summary>Ends the suspension. The runner also calls this method if the workflow's code will never return.</summary>
    public void Release()
    {
        lock (_gate)
        {
            _isSuspended = false;
            if (_resumed is null) return;
            Update();
            _resumed.SetResult();
            _resumed = null;
        }
    }

    /// <summary>Updates <see cref="Changed"/> as soon as no workflow code runs, because a change during that time may be the attempt's.</summary>
    public Task UpdateAsync()
    {
        lock (_gate)
        {
            if (_isSuspended) return (_resumed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            Update();
            return Task.CompletedTask;
        }
    }

    /// <summary>Updates <see cref="Changed"/> while no workflow code runs.</summary>
    public void Update()
    {
        lock (_gate) Compare(data.NewHasher());
    }

    public void End() => _hasEnded = true;

    void Add(Variable changed)
    {
        lock (_gate) _changed = _changed.Add(changed.Name);
    }

    void Compare(DataHasher current)
    {
        for (var index = 0; index < _hashes.Length; index++)
        {
            var hash = current.Of(variables[index].Value);
            if (hash != _hashes[index]) Add(variables[index]);
            _hashes[index] = hash;
        }
    }
}
