namespace ActorCluster.Cli.Tests;

/// <summary>A node with its HTTP API, for all tests of a class.</summary>
public sealed class HostedNode() : SharedCluster(new ClusterBuilder().InMemory().Partitions(2).Http());
