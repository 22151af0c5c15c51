using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Topics;
using ActorCluster.Testing.Observers;

namespace ActorCluster.Cluster.Tests.Observers;

/// <summary>A node and a client. One node has no election, so tests can expect every notification.</summary>
public sealed class Bulletins() : SharedCluster(
    new ClusterBuilder().InMemory().Kinds(kinds => kinds.Add<BulletinGrain>("bulletin").Add<PostmanGrain>("postman")).Connected(Patient))
{
    internal static readonly ActorClusterClientOptions Patient = new() { RequestTimeout = WaitTimeout, AttemptTimeout = WaitTimeout };
}
