using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using Google.Protobuf;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>
/// An open RocksDB database, whose directory is deleted with it. Everything in it is also in the Raft log or a snapshot, so it has no write-ahead
/// log. It closes when its last user releases it. It has one writer at a time, and a <see cref="DatabaseView"/> does not see later writes.
/// </summary>
sealed class Database : SafeHandle
{
    /// <summary>The size of a write batch, in bytes.</summary>
    const int BatchBytes = 1024 * 1024;

    static readonly WriteOptions WithoutLog = new WriteOptions().DisableWal(1);
    static readonly FlushOptions Waiting = new FlushOptions().SetWaitForFlush(true);

    readonly DiskRows _disk;
    readonly GroupId _group;

    readonly DatabaseUse _use;
    volatile bool _hasFailed;

    [SuppressMessage("Usage", "CA1816", Justification = "This object closes the library's object after all readers have finished.")]
    public Database(DiskRows disk, GroupId group, string directory, DatabaseUse use = DatabaseUse.Ordinary)
        : base(IntPtr.Zero, ownsHandle: true)
    {
        (_disk, _group, Directory, _use) = (disk, group, directory, use);
        try
        {
            Db = DatabaseFiles.Open(disk, directory, use);
        }
        catch (IOException)
        {
            DiskRows.TryDelete(directory);
            throw;
        }

        GC.SuppressFinalize(Db);
        SetHandle(Db.Handle);
        disk.Opened(this);
    }

    public RocksDb Db { get; }

    public DiskRows Disk => _disk;

    public string Directory { get; }

    /// <summary>Gets whether writes need <see cref="Reopen"/>, because the database was opened for reading or a write has failed.</summary>
    public bool IsReadOnly => _hasFailed || _use == DatabaseUse.Reading;

    public override bool IsInvalid => handle == IntPtr.Zero;

    /// <summary>Writes rows, which must be in key order. A row without a value deletes its key.</summary>
    /// <exception cref="DiskFullException">The disk is full. Any subset may have been written, and it is safe to write all rows again.</exception>
    public void Write(KeyValuePair<byte[], ByteString?>[] rows) => Do(() =>
    {
        var start = 0;
        foreach (var end in FlushCuts.Find(rows.Length, (first, last) => BytesBetween(rows[first].Key, rows[last].Key)).Append(rows.Length))
        {
            Flush(rows.AsSpan(start..end));
            start = end;
        }
    });

    /// <summary>Writes rows, which must be in key order, directly to table files.</summary>
    /// <exception cref="DiskFullException">The disk is full. Any subset may have been written.</exception>
    public void Ingest(IEnumerable<Row> rows) => Do(() =>
    {
        using var next = rows.GetEnumerator();
        for (var hasMore = next.MoveNext(); hasMore;)
        {
            using var file = new TableFile(_disk.Options, Directory);
            for (; hasMore && file.Takes(next.Current); hasMore = next.MoveNext()) file.Add(next.Current);
            file.MoveInto(Db);
        }
    });

    /// <summary>Deletes a range of keys with one tombstone, which the next write or checkpoint flushes.</summary>
    public void Drop(byte[] from, byte[] to) => Do(() =>
    {
        using var batch = new WriteBatch();
        batch.DeleteRange(from, (ulong)from.Length, to, (ulong)to.Length);
        Db.Write(batch, WithoutLog);
    });

    /// <summary>
    /// Creates a checkpoint directory with everything written so far: hard links to the SST files and copies of the small files
    /// (https://github.com/facebook/rocksdb/wiki/Checkpoints).
    /// </summary>
    public void LinkTo(string directory) => Checkpoint(directory, flush: true);

    /// <summary>
    /// Opens a new database on the tables that this one has flushed. After a failed flush or compaction RocksDB rejects all writes. It resumes
    /// automatically only after ENOSPC, and its C API has no Resume (https://github.com/facebook/rocksdb/wiki/Background-Error-Handling).
    /// </summary>
    /// <exception cref="DiskFullException">There is still no space.</exception>
    public Database Reopen(DatabaseUse use = DatabaseUse.Ordinary)
    {
        var directory = _disk.NewPath();
        if (_use == DatabaseUse.Reading) Do(() => DatabaseFiles.Share(Directory, directory, use));
        else Checkpoint(directory, flush: false);
        return new Database(_disk, _group, directory, use);
    }

    /// <summary>Returns the exception for a failed read. It reports possible damage, so that the next start verifies the files.</summary>
    public IOException ReadFailure(RocksDbException error) =>
        RocksDbErrors.IsLimit(error) ? new IOException($"'{Directory}' cannot be read: {error.Message}", error) : ReportDamage(error);

    protected override bool ReleaseHandle()
    {
        Db.Dispose();
        _disk.Closed(this);
        return DiskRows.TryDelete(Directory);
    }

    void Flush(ReadOnlySpan<KeyValuePair<byte[], ByteString?>> rows)
    {
        using var batch = new WriteBatch();
        var bytes = 0;
        foreach (var (key, value) in rows)
        {
            if (value is null) batch.Delete(key.AsSpan());
            else batch.Put(key.AsSpan(), value.Span);
            bytes += key.Length + (value?.Length ?? 0);
            if (bytes < BatchBytes) continue;
            Db.Write(batch, WithoutLog);
            batch.Clear();
            bytes = 0;
        }

        Db.Write(batch, WithoutLog);
        if (_use != DatabaseUse.Scratch) Db.Flush(Waiting);
    }

    /// <summary>Estimates the size of a key range in the table files (https://github.com/facebook/rocksdb/wiki/Approximate-Size).</summary>
    public long BytesBetween(byte[] from, byte[] to)
    {
        var words = new nint[4];
        var size = new long[1];
        using var fromPin = new PinnedGCHandle<byte[]>(from);
        using var toPin = new PinnedGCHandle<byte[]>(to);
        using var wordsPin = new PinnedGCHandle<nint[]>(words);
        using var sizePin = new PinnedGCHandle<long[]>(size);
        // The C API takes arrays of ranges, so each argument is the address of an array with one element.
        (words[0], words[1], words[2], words[3]) = (AddressOf(from, 0), from.Length, AddressOf(to, 0), to.Length);
        Native.Instance.rocksdb_approximate_sizes(
            Db.Handle, 1, AddressOf(words, 0), AddressOf(words, 1), AddressOf(words, 2), AddressOf(words, 3), AddressOf(size, 0));
        return size[0];

        static nint AddressOf<T>(T[] pinned, int index) => Marshal.UnsafeAddrOfPinnedArrayElement(pinned, index);
    }

    void Do(Action work)
    {
        var used = false;
        DangerousAddRef(ref used);
        try
        {
            work();
        }
        catch (RocksDbException e)
        {
            _hasFailed = true;
            throw WriteFailure(e);
        }
        finally
        {
            if (used) DangerousRelease();
        }
    }

    IOException WriteFailure(RocksDbException error)
    {
        if (RocksDbErrors.IsFull(error)) return new DiskFullException(Directory, error);
        return RocksDbErrors.IsDamage(error) ? ReportDamage(error) : new IOException($"'{Directory}' cannot be written: {error.Message}", error);
    }

    FilesDamagedException ReportDamage(RocksDbException error)
    {
        var damaged = new FilesDamagedException(Directory, error.Message, error);
        _disk.Report(_group, damaged);
        return damaged;
    }

    void Checkpoint(string directory, bool flush) => Do(() =>
    {
        using var checkpoint = Db.Checkpoint();
        // RocksDB expects UTF-8. Checkpoint.Save passes the path in the ANSI code page on Windows, unlike RocksDb.Open.
        var path = Marshal.StringToCoTaskMemUTF8(directory);
        try
        {
            Native.Instance.rocksdb_checkpoint_create(checkpoint.Handle, path, flush ? 0 : ulong.MaxValue);
        }
        finally
        {
            Marshal.FreeCoTaskMem(path);
        }
    });
}
