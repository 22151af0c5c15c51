using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.DiskStore;

/// <summary>
/// Rows of which only the newest are in memory. A snapshot takes those over into a database, beside whoever goes on, and what is asked of the disk for it is what
/// was written since the last one. So no write waits for the disk, and memory is bounded by how often there are snapshots, as that of the log is.
/// </summary>
sealed class DiskRowStore(DiskRows disk, GroupId group) : IRowStore
{
    /// <summary>Rough cost of a row in memory beside its bytes, as in <see cref="MemoryRowStore"/>.</summary>
    const int OverheadBytes = 104;

    OrderedStore<byte[], ByteString?, BytesOrder> _recent = new();
    long _recentBytes;

    /// <summary>Below the recent rows: those on their way into the database, and what it has.</summary>
    RowLayers _below = new([], Files: null);
    long _belowBytes;

    Database? _database;
    KeptRows? _keeping;

    public long Bytes => _recentBytes + _belowBytes;

    public bool TakesFiles => true;

    bool IsAllRecent => _below is { Files: null, InMemory.Count: 0 };

    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value) =>
        _recent.TryGet(key, out value) ? value is not null : _below.TryGet(key, out value);

    public void Set(byte[] key, ByteString value)
    {
        var existed = _recent.Set(key, value, out var previous);
        _recentBytes += existed ? value.Length - (previous?.Length ?? 0) : OverheadBytes + key.Length + value.Length;
        if (_recentBytes > disk.FewBytes / 4) disk.BeginLoadingLibrary();
    }

    public void Remove(byte[] key)
    {
        if (IsAllRecent)
        {
            if (_recent.Remove(key, out var removed)) _recentBytes -= OverheadBytes + key.Length + removed!.Length;
            return;
        }

        var existed = _recent.Set(key, null, out var previous);
        _recentBytes += existed ? -(previous?.Length ?? 0) : OverheadBytes + key.Length;
    }

    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => With(_recent.Look()).Read(from, to, backwards);

    public IRowView Capture() => new LayeredView(With(_recent.Capture()));

    public IRowLoad BeginLoad() => new Load(new DiskRowStore(disk, group), disk, group);

    public IRowFiles? BeginKeeping() => IsAllRecent && _recentBytes < disk.FewBytes ? null : Freeze();

    public void EndKeeping()
    {
        if (_keeping is not { } ended) return;
        _keeping = null;
        _database = ended.Database;
        if (ended.Files is { } files)
        {
            _below.Files?.Dispose();
            (_below, _belowBytes) = (new([], files), 0);
        }

        ended.Dispose();
    }

    public void Dispose()
    {
        EndKeeping();
        _below.Files?.Dispose();
        _database?.Dispose();
        disk.Closed(this);
    }

    RowLayers With(OrderedStore<byte[], ByteString?, BytesOrder>.View recent) => _below with { InMemory = [recent, .. _below.InMemory] };

    /// <summary>What is recent now changes no more. What an earlier try could not put into files is still there, below it.</summary>
    KeptRows Freeze()
    {
        if (_recent.Count > 0)
        {
            _below = With(_recent.Capture());
            _belowBytes += _recentBytes;
            (_recent, _recentBytes) = (new(), 0);
        }

        disk.Opened(this);
        return _keeping = new KeptRows(disk, group, _database, _below);
    }

    /// <summary>Rows mostly come in their order: then each table of the database follows the one before, and none is written twice.</summary>
    sealed class Load(DiskRowStore store, DiskRows disk, GroupId group) : IRowLoad
    {
        /// <summary>Rows that go into the database at once.</summary>
        const int PortionBytes = 16 * 1024 * 1024;

        bool _isHandedOver;

        public void Add(byte[] key, ByteString value)
        {
            store.Set(key, value);
            if (store._recentBytes < PortionBytes) return;
            store.Freeze().Merge();
            store.EndKeeping();
        }

        public void AddFiles(string directory)
        {
            store._database = disk.OpenCopy(group, directory);
            store._below = new([], new DatabaseView(store._database));
            disk.Opened(store);
        }

        public IRowStore Complete()
        {
            _isHandedOver = true;
            return store;
        }

        public void Dispose()
        {
            if (!_isHandedOver) store.Dispose();
        }
    }
}
