using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

// What a replica knows about its row files. None of it is replicated.
sealed partial class PartitionStateMachine
{
    const int PurgeBatchRows = 1024;

    /// <summary>The fewest bytes for which a flush is requested. At least one of the three stores then has enough to get files.</summary>
    const long LeastFlushBytes = 256 * 1024;

    int _requestedUpkeep;
    RowUpkeep _runningUpkeep;
    long _liveRowBytes;
    long _wastedBytes;
    ulong _purgingVersion;
    ulong _purgedVersion;

    /// <summary>Gets the uncompressed size of the state if part of it is in files; otherwise, 0. Any thread may read it.</summary>
    internal long BytesWithFiles => Volatile.Read(ref _liveRowBytes) is > 0 and var live ? live + Math.Max(0, Bytes - RecentBytes) : 0;

    /// <summary>Gets the uncompressed bytes that <see cref="RowUpkeep.Rewrite"/> would free now. Any thread may read it.</summary>
    internal long WastedBytes => HasLeftovers ? 0 : Volatile.Read(ref _wastedBytes);

    /// <summary>Gets whether requested upkeep has not ended yet. Any thread may read it.</summary>
    internal bool HasUpkeep => Volatile.Read(ref _requestedUpkeep) != 0;

    /// <summary>Gets whether a snapshot may have files. Those must not hold the leftovers of a split by release 0.6.0 or earlier.</summary>
    internal bool MayKeepFiles => !HasLeftovers || _splits.SharesFiles;

    /// <inheritdoc cref="IArchivedPart.ErasureMark"/>
    internal ErasureMark? ErasureMark => _parts.OfType<IArchivedPart>().Select(part => part.ErasureMark).FirstOrDefault(mark => mark is not null);

    /// <summary>Gets whether a snapshot would hold nothing but this partition's live data. Any thread may read it.</summary>
    internal bool MayPurge => !HasLeftovers && !HasGarbage && Carried is null && !Place.HasEnded;

    /// <summary>Gets the version of the last durable snapshot with <see cref="RowUpkeep.Purge"/>, or 0. Any thread may read it.</summary>
    internal ulong PurgedVersion => Volatile.Read(ref _purgedVersion);

    bool IStateMachine.MustPurge => ((RowUpkeep)Volatile.Read(ref _requestedUpkeep)).HasFlag(RowUpkeep.Purge);

    bool IStateMachine.NeedsSnapshot => HasUpkeep && MayKeepFiles;

    /// <remarks>A snapshot would have to include a copy of the other half, which the partition holds only for a moment.</remarks>
    bool IStateMachine.DefersSnapshot => Carried is { Linked: not null };

    /// <summary>Makes the next snapshot do some upkeep, and allows one without a new entry. Any thread may call it.</summary>
    internal void RequestUpkeep(RowUpkeep upkeep)
    {
        if (upkeep != RowUpkeep.Flush || RecentBytes >= LeastFlushBytes) Interlocked.Or(ref _requestedUpkeep, (int)upkeep);
    }

    void BeginUpkeep()
    {
        _runningUpkeep = MayKeepFiles ? (RowUpkeep)Volatile.Read(ref _requestedUpkeep) : RowUpkeep.None;
        if (!MayPurge) _runningUpkeep &= ~RowUpkeep.Purge;
        _purgingVersion = _runningUpkeep.HasFlag(RowUpkeep.Purge) ? Version : 0;

        // Keys and tables are not erased, and may be much larger.
        var usual = _runningUpkeep & ~RowUpkeep.Purge;
        Store.Rows?.Plan(usual);
        foreach (var part in _parts) part.Rows?.Plan(part is IArchivedPart { ErasureMark: not null } ? _runningUpkeep : usual);
    }

    bool IStateMachine.TryPreparePurge()
    {
        if (!MayPurge && Carried is null && !Place.HasEnded) Tidy(PurgeBatchRows);
        return MayPurge;
    }

    void IStateMachine.OnSnapshotDurable() => Volatile.Write(ref _purgedVersion, Math.Max(_purgedVersion, _purgingVersion));

    void EndUpkeep() => Interlocked.And(ref _requestedUpkeep, ~(int)_runningUpkeep);

    void MeasureFiles()
    {
        var (live, wasted) = (0L, 0L);
        Add(Store.Rows);
        foreach (var part in _parts) Add(part.Rows);
        Volatile.Write(ref _liveRowBytes, live);
        Volatile.Write(ref _wastedBytes, wasted);

        void Add(IRowStore? rows)
        {
            if (rows?.Sizes is not { } sizes) return;
            live += Math.Max(1, sizes.Live); // The size of files that hold nothing but dead rows must not count instead.
            if (sizes.IsWasteful) wasted += sizes.Dead;
        }
    }
}
