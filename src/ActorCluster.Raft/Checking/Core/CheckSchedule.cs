using ActorCluster.Protocol;

namespace ActorCluster.Raft.Checking;

/// <summary>
/// Schedules a group's consistency checks: one interval after the last check, if anything was applied since. Every replica keeps the schedule,
/// because any of them may be the leader when a check is due. The groups of a node start at different offsets in the interval, so that they do not
/// all hash their states at once.
/// </summary>
sealed class CheckSchedule
{
    const ulong Parts = 1024;

    readonly TimeSpan _interval;
    TimeSpan _dueAt;
    bool _hasChanges;

    /// <param name="interval">The interval between checks. Zero disables the checks.</param>
    /// <param name="group">The group, whose id determines the time of the first check.</param>
    /// <param name="now">The current time of a monotonic clock.</param>
    public CheckSchedule(TimeSpan interval, GroupId group, TimeSpan now)
    {
        _interval = interval;
        var share = StableHash.Of(BitConverter.GetBytes(group.Value)) % Parts;
        _dueAt = now + (interval / 2) + (interval * ((double)share / Parts));
    }

    /// <summary>Returns whether the leader should propose a check now.</summary>
    public bool IsDue(TimeSpan now) => _interval > TimeSpan.Zero && _hasChanges && now >= _dueAt;

    /// <summary>Records that a command was applied.</summary>
    public void Changed() => _hasChanges = true;

    /// <summary>Records that this replica proposed a check, or applied one that any replica proposed.</summary>
    public void Checked(TimeSpan now)
    {
        _dueAt = now + _interval;
        _hasChanges = false;
    }
}
