using System.Runtime.InteropServices;
using ActorCluster.Keyspace.Rows;
using Google.Protobuf;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>A point-in-time view of a database (https://github.com/facebook/rocksdb/wiki/Snapshot). Thread-safe.</summary>
sealed class DatabaseView : SafeHandle
{
    readonly Database _database;
    readonly ReadOptions _reading = new();
    readonly DeadRangeCache _dead = new();

    public DatabaseView(Database database)
        : base(IntPtr.Zero, ownsHandle: true)
    {
        _database = database;
        Sizes = FileSizes.Of(database.Db);
        var used = false;
        database.DangerousAddRef(ref used);
        SetHandle(Native.Instance.rocksdb_create_snapshot(database.Db.Handle));
        Native.Instance.rocksdb_readoptions_set_snapshot(_reading.Handle, handle);
        database.Disk.Opened(this);
    }

    public Database Database => _database;

    /// <summary>Gets the totals of the files when the view was created, or null if they are unknown.</summary>
    public FileSizes? Sizes { get; }

    public override bool IsInvalid => handle == IntPtr.Zero;

    /// <exception cref="Raft.Storage.FilesDamagedException">The row cannot be read.</exception>
    public ByteString? Get(byte[] key)
    {
        try
        {
            if (_database.Db.Get(key, cf: null, _reading) is not { } value) return null;
            _database.Disk.CountRead();
            return UnsafeByteOperations.UnsafeWrap(value);
        }
        catch (RocksDbException e)
        {
            throw _database.ReadFailure(e);
        }
    }

    /// <exception cref="Raft.Storage.FilesDamagedException">It cannot be read to its end.</exception>
    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards, bool fillsCache) =>
        _dead.Read(from, to, backwards, version: 0, (first, end) => Steps(first, end, backwards, fillsCache));

    /// <summary>Estimates the size of a key range in the database's current files. No stored key begins with eight bytes of 0xff.</summary>
    public long Estimate(byte[] from, byte[]? to) =>
        _database.BytesBetween(from.Length > 0 ? from : [0], to ?? [.. Enumerable.Repeat(byte.MaxValue, 8)]);

    protected override bool ReleaseHandle()
    {
        Native.Instance.rocksdb_release_snapshot(_database.Db.Handle, handle);
        _database.Disk.Closed(this);
        _database.DangerousRelease();
        return true;
    }

    IEnumerable<RowStep> Steps(byte[] from, byte[]? to, bool backwards, bool fillsCache)
    {
        using var iterator = new RangeIterator(_database.Db, handle, from, to, backwards, fillsCache);
        RowStep step;
        do
        {
            step = Step(iterator);
            if (step.Row is not null) _database.Disk.CountRead();
            yield return step;
        }
        while (step.Row is not null);
    }

    RowStep Step(RangeIterator iterator)
    {
        try
        {
            return iterator.Step();
        }
        catch (RocksDbException e)
        {
            throw _database.ReadFailure(e);
        }
    }
}
