using ActorCluster.Keyspace.Rows;
using ActorCluster.Tables.Tests;

namespace ActorCluster.Testing;

/// <summary>Creates the grains' row stores for fixtures that have no snapshots on a real disk.</summary>
static class GrainRowsOfTests
{
    /// <summary>A store on disk can outlive its test, so its files stay until .ci/checks/on-disk deletes their folder.</summary>
    public static IRowStore Create()
    {
        if (!GrainsOnDisk.IsOn) return new MemoryRowStore();
        var disk = new TestDisk(cacheMegabytes: 1, root: Path.Combine(GrainsOnDisk.Folder!, Guid.NewGuid().ToString("N")));
        GrainsOnDisk.Watch(disk.Rows);
        return disk.NewRestlessStore(GrainsOnDisk.FlushEvery);
    }
}
