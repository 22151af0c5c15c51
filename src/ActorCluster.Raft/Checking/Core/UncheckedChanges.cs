namespace ActorCluster.Raft.Checking;

/// <summary>Tracks since when a replica has had changes that no completed check covers.</summary>
sealed class UncheckedChanges
{
    ulong _checkIndex;

    /// <summary>The time of the first change after the last check that began.</summary>
    TimeSpan? _afterCheck;

    /// <summary>Gets the time of the oldest such change, or null if there is none.</summary>
    public TimeSpan? Since { get; private set; }

    /// <summary>Gets whether <see cref="Changed"/> would record nothing, so that the caller need not read the clock.</summary>
    public bool IsRecorded => _afterCheck is not null;

    public void Changed(TimeSpan now)
    {
        _afterCheck ??= now;
        Since ??= now;
    }

    public void Began(ulong index) => (_checkIndex, _afterCheck) = (index, null);

    /// <summary>Records that the state at an index was compared with that of a majority.</summary>
    public void Completed(ulong index)
    {
        if (index == _checkIndex) Since = _afterCheck;
    }
}
