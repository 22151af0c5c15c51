using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster;

/// <summary>
/// Measures the memory that a node's state and logs use. When the logs exceed half of their budget, it requests snapshots, one group at a time, so
/// that writes need not wait for the groups' regular snapshots. It does the same for rows that belong on disk, which stay in memory until the next
/// snapshot. Entries that are kept for absent members use only what is left of the logs' budget, so they never cause a rejection.
/// </summary>
sealed class MemoryWatch : IDisposable
{
    static readonly TimeSpan Every = TimeSpan.FromMilliseconds(50);

    /// <summary>How long to wait for a requested snapshot. A group that has not taken it by then may be unable to.</summary>
    static readonly TimeSpan SnapshotTimeout = TimeSpan.FromSeconds(1);

    readonly MemoryBudget _memory;
    readonly long _mostRecentBytes;
    readonly RaftHost _raft;
    readonly KeyspaceState _state;
    readonly TimeProvider _time;
    readonly ITimer _timer;
    (IReplicaGroup Group, ulong Snapshot, long At)? _asked;
    int _last;
    int _looking;

    /// <param name="memory">The node's memory budget.</param>
    /// <param name="mostRecentBytes">The limit on rows that wait for a snapshot, across all partitions.</param>
    /// <param name="raft">Takes the snapshots.</param>
    /// <param name="state">The node's partition replicas.</param>
    /// <param name="time">Provides the timer.</param>
    public MemoryWatch(MemoryBudget memory, long mostRecentBytes, RaftHost raft, KeyspaceState state, TimeProvider time)
    {
        (_memory, _mostRecentBytes, _raft, _state, _time) = (memory, mostRecentBytes, raft, state, time);
        _timer = time.CreateTimer(static watch => ((MemoryWatch)watch!).Look(), this, Every, Every);
    }

    public void Dispose() => _timer.Dispose();

    void Look()
    {
        // Timer callbacks can overlap.
        if (Interlocked.Exchange(ref _looking, 1) != 0) return;
        _memory.State.Measured(_state.Bytes);
        var groups = _raft.Groups;

        // Splits and moves add groups, whose tails would otherwise fill the budget. No snapshot frees those.
        _raft.LimitTails(_memory.TailOf(Math.Max(1, groups.Count)));
        var (logs, kept) = (0L, 0L);
        for (var i = 0; i < groups.Count; i++)
        {
            var status = groups[i].Status;
            logs += status.LogBytes - status.KeptLogBytes;
            kept += status.KeptLogBytes;
        }

        _memory.Logs.Measured(logs);
        if (kept > 0 && logs + kept > _memory.Logs.Limit) Release(groups, logs + kept - _memory.Logs.Limit);
        if (logs > _memory.Logs.Limit / 2 && !IsWaiting()) Shorten(groups, logs / groups.Count);
        else if (WithMostRecent() is { } replica && !IsWaiting()) Flush(replica);
        Volatile.Write(ref _looking, 0);
    }

    bool IsWaiting() => _asked is { } asked && asked.Group.Status.SnapshotIndex == asked.Snapshot && _time.GetElapsedTime(asked.At) < SnapshotTimeout;

    /// <summary>
    /// Requests a snapshot from the next group whose log is at least average in size and that has applied entries since its last snapshot.
    /// </summary>
    void Shorten(IReadOnlyList<IReplicaGroup> groups, long mean)
    {
        for (var i = 0; i < groups.Count; i++)
        {
            _last = (_last + 1) % groups.Count;
            var status = groups[_last].Status;
            if (status.LogBytes - status.KeptLogBytes < mean || status.AppliedIndex <= status.SnapshotIndex) continue;
            Ask(groups[_last]);
            return;
        }
    }

    /// <summary>Discards at least the given bytes of kept entries, in as few groups as possible, because each then has to send a snapshot.</summary>
    void Release(IReadOnlyList<IReplicaGroup> groups, long bytes)
    {
        foreach (var status in groups.Select(group => group.Status).OrderByDescending(status => status.KeptLogBytes))
        {
            if (bytes <= 0 || status.KeptLogBytes == 0) return;
            _raft.ReleaseKeptEntries(status.Id);
            bytes -= status.KeptLogBytes;
        }
    }

    /// <summary>Returns the replica with the most unflushed row bytes, if the total exceeds the limit.</summary>
    PartitionReplica? WithMostRecent()
    {
        var (all, most) = (0L, (PartitionReplica?)null);
        foreach (var replica in _state.Replicas)
        {
            all += replica.RecentBytes;
            if (most is null || replica.RecentBytes > most.RecentBytes) most = replica;
        }

        return all > _mostRecentBytes ? most : null;
    }

    /// <summary>The replica may have no new entry, as after the cleanup of a split, or fewer rows than usually get files.</summary>
    void Flush(PartitionReplica replica)
    {
        replica.RequestUpkeep(RowUpkeep.Flush);
        Ask(replica.Group);
    }

    void Ask(IReplicaGroup group)
    {
        _asked = (group, group.Status.SnapshotIndex, _time.GetTimestamp());
        _raft.AskForSnapshot(group.Id);
    }
}
