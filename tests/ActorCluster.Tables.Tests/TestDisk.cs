using System.Diagnostics.CodeAnalysis;
using ActorCluster.DiskStore;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>A directory for rows and their snapshot files.</summary>
sealed class TestDisk : IDisposable
{
    int _kept;

    public TestDisk(int cacheMegabytes = 8, string? root = null)
    {
        Root = root ?? Directory.CreateTempSubdirectory("rows-").FullName;
        Rows = new DiskRows(Path.Combine(Root, "rows"), cacheMegabytes * 1024L * 1024, (_, damage) => Damages.Add(damage)) { FewBytes = 0 };
    }

    public string Root { get; }

    public DiskRows Rows { get; }

    public List<FilesDamagedException> Damages { get; } = [];

    public IRowStore NewStore() => Rows.NewStore(new GroupId(1000));

    /// <summary>A store that puts its rows into files now and then, as snapshots would.</summary>
    /// <param name="every">The number of writes between flushes.</param>
    public IRowStore NewRestlessStore(int every) => new RestlessStore(NewStore(), this, every);

    /// <summary>Puts all rows into files, as a snapshot does.</summary>
    /// <returns>The location of the files.</returns>
    public string Keep(IRowStore store)
    {
        var directory = Path.Combine(Root, $"kept-{Interlocked.Increment(ref _kept)}");
        store.BeginKeeping()!.Save(directory);
        store.EndKeeping();
        return directory;
    }

    public void Dispose()
    {
        Rows.Dispose();
        Directory.Delete(Root, recursive: true);
    }

    sealed class RestlessStore(IRowStore store, TestDisk disk, int every) : IRowStore
    {
        int _writes;

        public long Bytes => store.Bytes;

        public void Set(byte[] key, ByteString value)
        {
            store.Set(key, value);
            Rest();
        }

        public void Remove(byte[] key)
        {
            store.Remove(key);
            Rest();
        }

        public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value) => store.TryGet(key, out value);

        public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards) => store.Read(from, to, backwards);

        public IRowView Capture() => store.Capture();

        public IRowLoad BeginLoad() => new RestlessLoad(store.BeginLoad(), disk, every);

        public void Dispose() => store.Dispose();

        void Rest()
        {
            if (++_writes % every == every / 2) Directory.Delete(disk.Keep(store), recursive: true);
        }
    }

    sealed class RestlessLoad(IRowLoad load, TestDisk disk, int every) : IRowLoad
    {
        public void Add(byte[] key, ByteString value) => load.Add(key, value);

        public void AddFiles(string directory) => load.AddFiles(directory);

        public IRowStore Complete() => new RestlessStore(load.Complete(), disk, every);

        public void Dispose() => load.Dispose();
    }
}
