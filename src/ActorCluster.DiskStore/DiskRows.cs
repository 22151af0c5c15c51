using System.Collections.Concurrent;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>
/// The rows that a node has on disk: a database for each replica that has many, one cache for all. Nothing in its directory outlives the process, for snapshots and the log have all of it.
/// </summary>
public sealed class DiskRows : IDisposable
{
    const long MiB = 1024 * 1024;

    readonly string _directory;
    readonly Action<GroupId, FilesDamagedException> _damaged;

    /// <summary>Stores with files, databases, and views of them.</summary>
    readonly ConcurrentDictionary<IDisposable, bool> _open = new();

    /// <summary>To load the library takes half a second, which a node without large tables is spared.</summary>
    readonly Lazy<DbOptions> _options;
    bool _isLoading;

    /// <param name="directory">Of this object alone, on the disk that the snapshots are on: they share files.</param>
    /// <param name="cacheBytes">For what is read.</param>
    /// <param name="damaged">Called, from any thread, when something of a group cannot be read back.</param>
    public DiskRows(string directory, long cacheBytes, Action<GroupId, FilesDamagedException> damaged)
    {
        (_directory, _damaged) = (directory, damaged);
        if (Directory.Exists(directory)) Directory.Delete(directory, recursive: true);
        _options = new Lazy<DbOptions>(() => MakeOptions(cacheBytes));
    }

    /// <summary>A store without files keeps its rows in memory below that.</summary>
    public long FewBytes { get; init; } = MiB;

    internal DbOptions Options => _options.Value;

    /// <summary>
    /// A store has begun to fill: the library is loaded now, mostly while a load still rises, and not by the first snapshot at its height. What goes
    /// wrong, <see cref="Lazy{T}"/> keeps for that snapshot.
    /// </summary>
    internal void BeginLoadingLibrary()
    {
        if (Volatile.Read(ref _isLoading) || Interlocked.Exchange(ref _isLoading, true)) return;
        _ = Task.Factory.StartNew(() => Options, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ContinueWith(static failed => failed.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
    }

    /// <summary>An empty store, of a replica of this group.</summary>
    public IRowStore NewStore(GroupId group) => new DiskRowStore(this, group);

    /// <summary>Closes all, when nobody writes any more; what is still read when that is done.</summary>
    public void Dispose()
    {
        foreach (var open in _open.Keys.OrderBy(open => open is DiskRowStore ? 0 : open is Database ? 2 : 1)) open.Dispose();
        if (_open.IsEmpty) return;
        // Captured states that were hashed are left to the garbage collector, and hold their files until then.
        GC.Collect();
        GC.WaitForPendingFinalizers();
    }

    internal void Report(GroupId group, FilesDamagedException damaged) => _damaged(group, damaged);

    internal Database MakeDatabase(GroupId group) => new(this, group, NewDirectory());

    /// <summary>Opens what a snapshot has, without changing it: its tables by hard links, the rest copied.</summary>
    internal Database OpenCopy(GroupId group, string directory)
    {
        var copy = NewDirectory();
        foreach (var path in Directory.GetFiles(directory))
        {
            var to = Path.Combine(copy, Path.GetFileName(path));
            if (path.EndsWith(".sst", StringComparison.Ordinal)) HardLink.Make(path, to);
            else File.Copy(path, to);
        }

        return new Database(this, group, copy);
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
        catch (IOException)
        {
            return false; // the next start deletes all of them
        }
    }

    /// <summary>Its name never comes again: the library opens none twice in a process, and a node may start anew before all of its last life is closed.</summary>
    string NewDirectory() => Directory.CreateDirectory(Path.Combine(_directory, Guid.NewGuid().ToString("N"))).FullName;

    /// <summary>
    /// What differs from the defaults, by https://github.com/facebook/rocksdb/wiki/Setup-Options-and-Basic-Tuning and
    /// https://github.com/facebook/rocksdb/wiki/Memory-usage-in-RocksDB: indexes and filters are in the cache, so that it bounds the memory; a filter spares those
    /// who write a new key the way to the disk.
    /// </summary>
    static DbOptions MakeOptions(long cacheBytes)
    {
        var tables = new BlockBasedTableOptions()
            .SetBlockCache(Cache.CreateLru((ulong)cacheBytes))
            .SetCacheIndexAndFilterBlocks(true)
            .SetPinL0FilterAndIndexBlocksInCache(true)
            .SetFilterPolicy(BloomFilterPolicy.Create(10, use_block_based_builder: false))
            .SetBlockSize(8 * 1024)
            .SetFormatVersion(5);
        var options = new DbOptions();
        options.SetCreateIfMissing(true)
            .SetBlockBasedTableFactory(tables)
            .SetCompression(Compression.Lz4)
            .SetWriteBufferSize((ulong)Math.Clamp(cacheBytes / 8, MiB, 16 * MiB))
            .SetMaxOpenFiles(256)
            .SkipStatsUpdateOnOpen(true)
            .SetStatsDumpPeriodSec(0)
            .SetInfoLogLevel(InfoLogLevel.Error)
            .SetKeepLogFileNum(1);
        return options;
    }
}
