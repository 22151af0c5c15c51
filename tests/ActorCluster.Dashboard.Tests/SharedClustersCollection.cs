using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Dashboard.Tests;

/// <summary>xUnit finds a collection only in the assembly of its tests.</summary>
[CollectionDefinition(Name)]
public sealed class SharedClustersCollection : ICollectionFixture<SharedClusters>
{
    public const string Name = "shared clusters";
}
