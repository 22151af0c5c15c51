using ActorCluster.DiskStore;
using ActorCluster.Features;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;

[assembly: NodeFeature(typeof(RocksDbFeature))]

namespace ActorCluster.DiskStore;

/// <summary>Provides RocksDB to the node as the engine for rows on disk.</summary>
sealed class RocksDbFeature : NodeFeature, IRowEngine
{
    public override IRowEngine RowEngine => this;

    public string? Check() => RocksDbLibrary.Check();

    public string? CheckLinks(string file) => HardLink.Probe(file);

    public IRowStoreFactory Open(string directory, long cacheBytes, Action<GroupId, FilesDamagedException> damaged) =>
        new Files(new DiskRows(directory, cacheBytes, damaged));

    sealed class Files(DiskRows rows) : IRowStoreFactory
    {
        public IRowStore NewStore(GroupId group) => rows.NewStore(group);

        public void Verify(string folder) => rows.Verify(folder);

        public bool TryCloseReplacedFiles() => rows.TryCloseReplacedFiles();

        public void Dispose() => rows.Dispose();
    }
}
