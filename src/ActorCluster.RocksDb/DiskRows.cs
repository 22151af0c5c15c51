using System.Collections.Concurrent;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>
/// Manages a node's on-disk rows: one database for each replica with many rows, and one shared cache. Nothing in its directory needs to outlive the
/// process, because the snapshots and the log have all the data.
/// </summary>
sealed class DiskRows : IDisposable
{
    const long MiB = 1024 * 1024;

    readonly string _directory;
    readonly Action<GroupId, FilesDamagedException> _damaged;

    /// <summary>The open file-backed stores, databases and database views.</summary>
    readonly ConcurrentDictionary<IDisposable, bool> _open = new();

    /// <summary>
    /// The RocksDB options, created lazily so that a node without large tables avoids the half second that loading the library takes.
    /// </summary>
    readonly Lazy<(DbOptions Ordinary, DbOptions Scratch)> _options;
    bool _isLoading;
    long _rowsRead;

    /// <param name="directory">
    /// A directory for this object's exclusive use. It must be on the same disk as the snapshots, because they share files.
    /// </param>
    /// <param name="cacheBytes">The size of the read cache, in bytes.</param>
    /// <param name="damaged">Called, on any thread, when a group's data cannot be read back.</param>
    public DiskRows(string directory, long cacheBytes, Action<GroupId, FilesDamagedException> damaged)
    {
        (_directory, _damaged) = (directory, damaged);
        if (Directory.Exists(directory)) OsFileSystem.Instance.DeleteDirectory(directory);
        _options = new(() => MakeOptions(cacheBytes));
    }

    /// <summary>Gets the size, in bytes, below which a store without files keeps its rows in memory.</summary>
    public long FewBytes { get; init; } = MiB;

    /// <summary>Gets the number of rows that were read from files or their cache, instead of from the recent writes in memory.</summary>
    public long RowsRead => Volatile.Read(ref _rowsRead);

    internal DbOptions Options => _options.Value.Ordinary;

    /// <summary>Gets the options of a database that is closed after one checkpoint, so that a compaction would be wasted.</summary>
    internal DbOptions ScratchOptions => _options.Value.Scratch;

    internal ReplacedDatabases Replaced { get; } = new();

    internal void CountRead() => Interlocked.Increment(ref _rowsRead);

    /// <summary>
    /// Starts loading the RocksDB library when a store begins to fill, usually while load is still rising, instead of during the first snapshot at
    /// peak load. <see cref="Lazy{T}"/> caches any failure for that snapshot.
    /// </summary>
    internal void BeginLoadingLibrary()
    {
        if (Volatile.Read(ref _isLoading) || Interlocked.Exchange(ref _isLoading, true)) return;
        _ = Task.Factory.StartNew(() => Options, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ContinueWith(static failed => failed.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
    }

    /// <summary>Creates an empty store for a replica of a group.</summary>
    public IRowStore NewStore(GroupId group) => new DiskRowStore(this, group);

    /// <summary>Verifies the checksum of every block in a folder of a snapshot.</summary>
    /// <exception cref="FilesDamagedException">A file is corrupt or missing.</exception>
    public void Verify(string folder) => DatabaseFiles.Verify(this, folder);

    /// <summary>Deletes the files that stores have replaced and that are no longer being read. It may block.</summary>
    /// <returns>False if views still hold some of them.</returns>
    public bool TryCloseReplacedFiles() => Replaced.TryClose();

    /// <summary>Closes everything. Call it after all writes have ended; anything still being read closes when the read finishes.</summary>
    public void Dispose()
    {
        foreach (var open in _open.Keys.OrderBy(open => open is DiskRowStore ? 0 : open is Database ? 2 : 1)) open.Dispose();
        if (Replaced.TryClose() && _open.IsEmpty) return;
        // Captured states that were hashed are left to the garbage collector, and hold their files until they are finalized.
        GC.Collect();
        GC.WaitForPendingFinalizers();
    }

    internal void Report(GroupId group, FilesDamagedException damaged) => _damaged(group, damaged);

    internal Database MakeDatabase(GroupId group) => new(this, group, DatabaseFiles.Create(NewPath()));

    /// <summary>Opens a snapshot's database for reading, through hard links that outlive the snapshot.</summary>
    internal Database OpenToRead(GroupId group, string directory)
    {
        var links = NewPath();
        DatabaseFiles.Share(directory, links, DatabaseUse.Reading);
        return new Database(this, group, links, DatabaseUse.Reading);
    }

    internal void Opened(IDisposable one) => _open[one] = true;

    internal void Closed(IDisposable one) => _open.TryRemove(one, out _);

    internal static bool TryDelete(string directory)
    {
        try
        {
            Directory.Delete(directory, recursive: true);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // the next startup deletes all these directories
        }
    }

    /// <summary>
    /// Returns a unique path for a database. RocksDB cannot open a path twice in one process, and a node may restart before its previous instance
    /// has closed everything.
    /// </summary>
    internal string NewPath() => Path.GetFullPath(Path.Combine(_directory, Guid.NewGuid().ToString("N")));

    /// <summary>
    /// Builds the non-default options, following https://github.com/facebook/rocksdb/wiki/Setup-Options-and-Basic-Tuning and
    /// https://github.com/facebook/rocksdb/wiki/Memory-usage-in-RocksDB. Index and filter blocks are in the cache, so that it bounds memory use. A
    /// Bloom filter saves a disk read when a new key is written.
    /// </summary>
    static (DbOptions Ordinary, DbOptions Scratch) MakeOptions(long cacheBytes)
    {
        RocksDbLibrary.Require();
        var tables = new BlockBasedTableOptions()
            .SetBlockCache(Cache.CreateLru((ulong)cacheBytes))
            .SetCacheIndexAndFilterBlocks(true)
            .SetPinL0FilterAndIndexBlocksInCache(true)
            .SetFilterPolicy(BloomFilterPolicy.Create(10, use_block_based_builder: false))
            .SetBlockSize(8 * 1024)
            .SetFormatVersion(5);
        var scratch = OptionsWith(tables, cacheBytes);
        scratch.SetDisableAutoCompactions(1);
        return (OptionsWith(tables, cacheBytes), scratch);
    }

    static DbOptions OptionsWith(BlockBasedTableOptions tables, long cacheBytes)
    {
        var options = new DbOptions();
        options.SetCreateIfMissing(true)
            .SetBlockBasedTableFactory(tables)
            .SetCompression(Compression.Lz4)
            .SetWriteBufferSize((ulong)Math.Clamp(cacheBytes / 8, MiB, 16 * MiB))
            .SetMaxOpenFiles(256)
            .SetManifestPreallocationSize(16 * 1024) // The default would reserve 4 MiB for each of up to a thousand databases.
            .SkipStatsUpdateOnOpen(true)
            .SetStatsDumpPeriodSec(0)
            .SetInfoLogLevel(InfoLogLevel.Error)
            .SetKeepLogFileNum(1);
        return options;
    }
}
