namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Tests that share one cluster with token authentication.</summary>
[CollectionDefinition(Name)]
public sealed class TokensCollection : ICollectionFixture<GuardedApis>
{
    public const string Name = "nodes that ask for tokens";
}
