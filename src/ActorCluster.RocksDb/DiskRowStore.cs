using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.DiskStore;

/// <summary>
/// A row store that keeps only recently written rows in memory. Each snapshot flushes them to a database in the background, writing only what changed
/// since the previous one. No write waits for the disk, and memory use is bounded by the snapshot frequency, as it is for the log.
/// </summary>
sealed class DiskRowStore(DiskRows disk, GroupId group) : IRowStore
{
    /// <summary>The approximate size of a row in memory, excluding its bytes, as in <see cref="MemoryRowStore"/>.</summary>
    const int OverheadBytes = 104;

    /// <summary>
    /// The number of sampled deletions to examine together. It bounds one search to about 65,000 deleted rows. Retention deletes fewer between two
    /// snapshots, so it pays for a search only if a reader captures a view.
    /// </summary>
    const int MaxSamples = 1024;

    /// <summary>When the node needs the memory, a store gets files from this fraction of the usual size.</summary>
    const int UrgentFraction = 16;

    /// <summary>Sampled keys of recent deletions whose surroundings have not been examined yet.</summary>
    readonly List<byte[]> _samples = [];
    readonly LiveBytes _live = new();
    readonly ReusedValues _reused = new();

    // These three are the newest layer of changes (RowChanges).
    OrderedStore<byte[], ByteString, BytesOrder> _recent = new();
    OrderedStore<byte[], bool, BytesOrder> _removed = new();
    DeadRangeCache _dead = new();
    long _recentBytes;

    /// <summary>The layers below the recent rows: those being flushed, and the database.</summary>
    RowLayers _below = new([], Files: null);
    long _belowBytes;

    Database? _database;
    SnapshotRows? _keeping;
    RowUpkeep _upkeep;
    int _flushes;

    public long Bytes => _recentBytes + _belowBytes;

    public bool TakesFiles => true;

    public RowSizes? Sizes => _below.Files?.Sizes is { } files
        ? new RowSizes(_live.All, Math.Max(files.Bytes - _live.Below, files.HasDroppedRanges ? files.Bytes / 2 : 0))
        : null;

    /// <summary>All layers, valid until the next write.</summary>
    RowLayers Current => With(new RowChanges(_recent.Look(), _removed.Look(), _dead));

    bool IsAllRecent => _below is { Files: null, InMemory.Count: 0 };

    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value)
    {
        if (!TryBorrow(key, out value)) return false;
        _reused.Freeze(value);
        return true;
    }

    public bool TryBorrow(byte[] key, [MaybeNullWhen(false)] out ByteString value) =>
        _recent.TryGet(key, out value) || (!_removed.TryGet(key, out _) && _below.TryGet(key, out value));

    public void SetCopy(byte[] key, ReadOnlySpan<byte> value) => Set(key, _reused.Copy(value, _recent.TryGet(key, out var old) ? old : null));

    public void Set(byte[] key, ByteString value)
    {
        var existed = _recent.Set(key, value, out var previous);
        if (existed) _reused.Freeze(previous!);
        _recentBytes += existed ? value.Length - previous!.Length : OverheadBytes + key.Length + value.Length;
        _live.ChangeRecent(existed ? value.Length - previous!.Length : key.Length + value.Length);
        if (!existed && !IsAllRecent && _live.SampleWrite() is > 0 and var weight && !_removed.TryGet(key, out _)) CountReplaced(key, weight);
        if (_recentBytes > disk.FewBytes / 4) disk.BeginLoadingLibrary();
    }

    public void Remove(byte[] key)
    {
        if (_recent.Remove(key, out var removed))
        {
            _reused.Freeze(removed);
            _recentBytes -= OverheadBytes + key.Length + removed.Length;
            _live.ChangeRecent(-(key.Length + removed.Length));
        }

        if (IsAllRecent || _removed.Set(key, true, out _)) return;
        if (removed is null && _live.SampleRemoval() is > 0 and var weight) CountReplaced(key, weight);
        _recentBytes += OverheadBytes + key.Length;
        // This samples one deletion in 64. Multiplying by the golden ratio keeps the sample from following the period of a workload.
        if (unchecked((uint)_removed.Count * 0x9E3779B9) >> 26 == 0) _samples.Add(key);
        if (_samples.Count == MaxSamples) FindDeadRanges();
    }

    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => _reused.Freeze(Current.Read(from, to, backwards));

    IEnumerable<Row> IRowReader.ReadToDelete(byte[] from, byte[]? to) => _reused.Freeze(Current.ReadUncached(from, to));

    public IRowView Capture()
    {
        FindDeadRanges();
        return new LayeredView(With(CaptureRecent()));
    }

    public IRowLoad BeginLoad() => new Load(new DiskRowStore(disk, group), disk, group);

    public IRowFork? Fork()
    {
        if (_below.Files is null) return null;
        var flushes = _flushes;
        return new RowFork(With(CaptureRecent()), _live.All, () => Volatile.Read(ref _flushes) == flushes);
    }

    public void Plan(RowUpkeep upkeep) => _upkeep = upkeep;

    public IRowFiles? BeginKeeping() =>
        IsAllRecent && _recentBytes < disk.FewBytes / (_upkeep.HasFlag(RowUpkeep.Flush) ? UrgentFraction : 1) ? null : Freeze();

    public void EndKeeping()
    {
        if (_keeping is not { } ended) return;
        _keeping = null;
        if (_database is not null && _database != ended.Database) disk.Replaced.Add(_database);
        _database = ended.Database;
        if (ended.Files is { } files)
        {
            _below.Files?.Dispose();
            (_below, _belowBytes) = (new([], files), 0);
            if (files.Sizes is { } sizes) _live.SetBase(ended.IsRewritten ? sizes.Bytes : Math.Min(ended.LiveBytes, sizes.Bytes));
        }

        ended.Dispose();
    }

    public void Dispose()
    {
        EndKeeping();
        _below.Files?.Dispose();
        _database?.Dispose();
        if (_database is { IsClosed: false }) disk.Replaced.Add(_database);
        disk.Closed(this);
    }

    /// <summary>
    /// Reads past the deleted rows on both sides of each sample, so that their range is remembered. Otherwise, all readers that arrive together after
    /// a bulk deletion would each read the whole range. The samples of one range need only one search.
    /// </summary>
    void FindDeadRanges()
    {
        foreach (var key in _samples)
        {
            if (_dead.Covers(key)) continue;
            _ = Read(key, null).Any();
            _ = Read([], [.. key, 0], backwards: true).Any();
        }

        _samples.Clear();
    }

    void CountReplaced(byte[] key, int weight)
    {
        if (_below.TryGet(key, out var replaced)) _live.Replace((long)weight * (key.Length + replaced.Length));
    }

    RowChanges CaptureRecent()
    {
        _reused.FreezeAll();
        return new(_recent.Capture(), _removed.Capture(), _dead.Fork());
    }

    RowLayers With(RowChanges recent) => _below with { InMemory = [recent, .. _below.InMemory] };

    /// <summary>Makes the recent rows immutable. Rows that an earlier attempt failed to flush remain in a layer below them.</summary>
    SnapshotRows Freeze()
    {
        var purges = _upkeep.HasFlag(RowUpkeep.Purge);
        var rewrites = purges || (_upkeep.HasFlag(RowUpkeep.Rewrite) && Sizes is { IsWasteful: true });
        Interlocked.Increment(ref _flushes);
        if (_recent.Count + _removed.Count > 0)
        {
            _below = With(CaptureRecent());
            _belowBytes += _recentBytes;
        }

        BeginLayer();
        disk.Opened(this);
        return _keeping = new SnapshotRows(disk, group, _database, _below) { LiveBytes = _live.All, Rewrites = rewrites, MustRewrite = purges };
    }

    void BeginLayer()
    {
        (_recent, _removed, _dead, _recentBytes) = (new(), new(), new(), 0);
        _samples.Clear();
        _live.Freeze();
    }

    /// <summary>Loads rows into a new store. They usually arrive in key order, so the SST files do not overlap and are not rewritten.</summary>
    sealed class Load(DiskRowStore store, DiskRows disk, GroupId group) : IRowLoad
    {
        /// <summary>The number of bytes to flush to the database at a time.</summary>
        const int PortionBytes = 16 * 1024 * 1024;

        bool _isHandedOver;

        public void Add(byte[] key, ByteString value)
        {
            store.Set(key, value);
            if (store._recentBytes >= PortionBytes) Ingest();
        }

        public void Flush()
        {
            if (store._database is not null || store._recentBytes >= Math.Max(1, disk.FewBytes)) Ingest();
        }

        public void AddFiles(string directory)
        {
            store._database = disk.OpenToRead(group, directory);
            store._below = new([], new DatabaseView(store._database));
            store._live.SetBase(store._below.Files!.Sizes?.LiveBytesIn(directory) ?? 0);
            disk.Opened(store);
        }

        public IRowStore Complete()
        {
            // While a view exists, RocksDB numbers the ingested files, and later rewrites them only to remove those numbers.
            if (store is { _database: { } loaded, _below.Files: null }) store._below = new([], new DatabaseView(loaded));
            _isHandedOver = true;
            return store;
        }

        public void Dispose()
        {
            if (!_isHandedOver) store.Dispose();
        }

        void Ingest()
        {
            disk.Opened(store);
            (store._database ??= disk.MakeDatabase(group)).Ingest(store.Read([], null));
            store.BeginLayer();
        }
    }
}
