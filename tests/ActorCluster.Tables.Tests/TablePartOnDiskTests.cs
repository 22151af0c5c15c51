using ActorCluster.Keyspace.Rows;

namespace ActorCluster.Tables.Tests;

/// <summary>Runs the same tests with tables on disk.</summary>
public sealed class TablePartOnDiskTests : TablePartTests, IDisposable
{
    TestDisk? _disk;

    private protected override IRowStore NewStore() => (_disk ??= new TestDisk()).NewRestlessStore(every: 7);

    public void Dispose() => _disk?.Dispose();
}
