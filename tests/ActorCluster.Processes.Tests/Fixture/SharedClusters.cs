namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>
/// One cluster per number of partitions, shared by the scenarios that leave it as they found it: three nodes that serve.
/// </summary>
public sealed class SharedClusters : IDisposable
{
    /// <summary>A small snapshot interval, so that every scenario involves snapshots and a truncated log.</summary>
    const int SnapshotEntries = 20;

    readonly Dictionary<int, ProcessCluster> _clusters = [];

    /// <summary>Returns a cluster with all nodes serving, restarting any that the previous test left down.</summary>
    internal async Task<ProcessCluster> GetAsync(int partitions)
    {
        if (_clusters.TryGetValue(partitions, out var cluster))
        {
            await cluster.RestoreAsync();
            return cluster;
        }

        cluster = await new ProcessClusterBuilder(partitions) { SnapshotEntries = SnapshotEntries, Configure = OlderClient.Serve }.StartAsync();
        _clusters.Add(partitions, cluster);
        return cluster;
    }

    /// <summary>A key that no other test uses.</summary>
    internal static string Key(string name, int partitions) => $"{name}-{partitions}-{Interlocked.Increment(ref _keys)}";

    static int _keys;

    public void Dispose()
    {
        foreach (var cluster in _clusters.Values) cluster.Dispose();
    }
}

[CollectionDefinition(Name)]
public sealed class SharedClustersCollection : ICollectionFixture<SharedClusters>
{
    public const string Name = "shared clusters";
}
