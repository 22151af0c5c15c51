using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster;

/// <summary>
/// Returns the space of deleted rows. RocksDB compacts only as new files arrive, keeps what any view can see, and cannot delete a file that a
/// snapshot links. So a replica with many dead rows takes a snapshot in new files, one replica at a time.
/// </summary>
sealed class SpaceReclaimer : IDisposable
{
    const long LeastBytes = 1024 * 1024;

    static readonly TimeSpan Every = TimeSpan.FromMilliseconds(250);

    /// <summary>A replica waits until its deletions have paused for this long, because a later rewrite has less to write.</summary>
    static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait for such a pause or for a snapshot, and the delay after a rewrite that freed nothing.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    static readonly TimeSpan ShortestCollectionPause = TimeSpan.FromSeconds(4);

    readonly RaftHost _raft;
    readonly KeyspaceState _state;
    readonly NodeRowStores _rows;
    readonly TimeProvider _time;
    readonly ITimer _timer;
    Dictionary<GroupId, Waste> _wasteful = [];
    (PartitionReplica Replica, long At)? _asked;
    long? _collectedAt;
    TimeSpan _collectionPause = ShortestCollectionPause;
    int _looking;

    public SpaceReclaimer(RaftHost raft, KeyspaceState state, NodeRowStores rows, TimeProvider time)
    {
        (_raft, _state, _rows, _time) = (raft, state, rows, time);
        _timer = time.CreateTimer(static reclaimer => ((SpaceReclaimer)reclaimer!).Look(), this, Every, Every);
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>A snapshot also writes the state that is in memory, so little waste does not justify one of a large state.</summary>
    static bool IsWasteful(PartitionReplica replica) => replica.WastedBytes >= Math.Max(LeastBytes, (replica.Bytes - replica.RecentBytes) / 4);

    void Look()
    {
        // Timer callbacks can overlap.
        if (Interlocked.Exchange(ref _looking, 1) != 0) return;
        var now = _time.GetTimestamp();
        CloseReplacedFiles(now);
        var replicas = _state.Replicas.Where(IsWasteful).ToList();
        _wasteful = replicas.ToDictionary(replica => replica.Partition.Group, replica => Updated(replica, now));
        if (_asked is not { Replica.HasUpkeep: true } asked || _time.GetElapsedTime(asked.At) >= LongestWait) AskNext(replicas, now);

        // A replica ignores the request while it takes or receives another snapshot.
        if (_asked is { } current) _raft.AskForSnapshot(current.Replica.Partition.Group);
        Volatile.Write(ref _looking, 0);
    }

    /// <summary>
    /// Views that several readers share are left to the garbage collector, which an idle process never runs. The pause between collections grows
    /// while they do not help, as during a long backup.
    /// </summary>
    void CloseReplacedFiles(long now)
    {
        if (_rows.TryCloseReplacedFiles()) _collectionPause = ShortestCollectionPause;
        else if (_collectedAt is not { } last || _time.GetElapsedTime(last) >= _collectionPause)
        {
            (_collectedAt, _collectionPause) = (now, _collectionPause * 2 < LongestWait ? _collectionPause * 2 : LongestWait);
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }
    }

    Waste Updated(PartitionReplica replica, long now) => !_wasteful.TryGetValue(replica.Partition.Group, out var seen)
        ? new Waste(replica.WastedBytes, Since: now, GrewAt: now, WasTried: false)
        : replica.WastedBytes > seen.Bytes ? seen with { Bytes = replica.WastedBytes, GrewAt = now } : seen;

    void AskNext(List<PartitionReplica> replicas, long now)
    {
        _asked = null;
        if (replicas.Where(replica => IsDue(_wasteful[replica.Partition.Group])).MaxBy(replica => replica.WastedBytes) is not { } next) return;
        _wasteful[next.Partition.Group] = new Waste(next.WastedBytes, Since: now, GrewAt: now, WasTried: true);
        _asked = (next, now);
        next.RequestUpkeep(RowUpkeep.Rewrite);
    }

    bool IsDue(Waste waste) => _time.GetElapsedTime(waste.Since) >= LongestWait || (!waste.WasTried && _time.GetElapsedTime(waste.GrewAt) >= Quiet);

    /// <summary>What is known about a replica for as long as it is wasteful.</summary>
    readonly record struct Waste(long Bytes, long Since, long GrewAt, bool WasTried);
}
