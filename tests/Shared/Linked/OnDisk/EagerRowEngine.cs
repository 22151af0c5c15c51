using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.DiskStore;
using ActorCluster.Features;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Testing;

/// <summary>RocksDB without the 1 MiB up to which a replica stays in memory.</summary>
sealed class EagerRowEngine : IRowEngine
{
    readonly ConcurrentQueue<DiskRows> _opened = new();

    /// <summary>Gets the number of rows that the nodes with this engine have read from files.</summary>
    public long RowsRead => _opened.Sum(disk => disk.RowsRead);

    /// <summary>Puts a node's grains on disk, with snapshots so frequent that most reads reach the files.</summary>
    public static void Configure(ActorClusterOptions options) =>
        (options.GrainsOn, options.SnapshotEntries) = (StatePlace.Disk, GrainsOnDisk.FlushEvery);

    public string? Check() => null;

    public IRowStoreFactory Open(string directory, long cacheBytes, Action<GroupId, FilesDamagedException> damaged)
    {
        // The report keeps the disk until the process ends, so a closed disk must not keep its node.
        var node = new StrongBox<Action<GroupId, FilesDamagedException>?>(damaged);
        var disk = new DiskRows(directory, cacheBytes, (group, error) => node.Value?.Invoke(group, error)) { FewBytes = 1 };
        _opened.Enqueue(disk);
        GrainsOnDisk.Watch(disk);
        return new Stores(disk, onClosed: () => node.Value = null);
    }

    sealed class Stores(DiskRows disk, Action onClosed) : IRowStoreFactory
    {
        public IRowStore NewStore(GroupId group) => disk.NewStore(group);

        public void Verify(string folder) => disk.Verify(folder);

        public bool TryCloseReplacedFiles() => disk.TryCloseReplacedFiles();

        public void Dispose()
        {
            disk.Dispose();
            onClosed();
        }
    }
}
