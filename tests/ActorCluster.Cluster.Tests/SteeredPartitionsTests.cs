using ActorCluster.Client;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests manual placement of a partition's replicas and leader, as with <c>actorctl partitions</c>.</summary>
public class SteeredPartitionsTests
{
    [Fact]
    public async Task A_replica_moves_to_the_node_that_is_named_and_then_leads_there()
    {
        await using var cluster = await new ClusterBuilder(4).Partitions(1)
            .Options(o => (o.PlacementInterval, o.LeaderBalanceAfter) = (TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(300)))
            .StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
        await client.Kv.PutAsync("key", "value"u8.ToArray(), ct: Soon);
        var before = Assert.Single((await client.Admin.PartitionsAsync(Soon)).Partitions_).ReplicaNames;
        var spare = Assert.Single(new[] { "n1", "n2", "n3", "n4" }.Except(before));

        await client.Admin.ChangePartitionAsync(new ChangePartition { MoveTo = spare, MoveFrom = before[0] }, Soon);
        var moved = await UntilAsync(() => OnlyPartitionAsync(client), p => p.Partition.Holders.Count == 0 && p.ReplicaNames.Contains(spare));
        Assert.Equal(before.Skip(1).Append(spare).Order(), moved.ReplicaNames.Order());

        await LeadAsync(client, partition: 0, spare);
        // Every node, including the one that no longer has a replica, reports the new leader and the partition's load.
        foreach (var node in cluster.Nodes)
        {
            await using var asking = await ActorClusterClient.ConnectAsync([node.System.Address]);
            await UntilAsync(
                () => OnlyPartitionAsync(asking), p => p is { LeaderName: var leader, Load: not null, Bytes: > 0 } && leader == spare);
        }

        Assert.Equal("value"u8.ToArray(), (await client.Kv.GetAsync("key", ct: Soon))!.Bytes.ToArray());
    }

    /// <summary>Each command invalidates the map from which the others were planned.</summary>
    [Fact]
    public async Task Concurrent_commands_for_different_partitions_are_all_executed()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(6).Options(o => o.PlacementInterval = TimeSpan.FromHours(1)).StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
        var leader = cluster.Nodes[2];

        var decided = await Task.WhenAll(Enumerable.Range(0, 6).Select(partition => LeadAsync(client, (uint)partition, leader.Name)));

        await leader.KnowsAsync(members => members.Partitions!.Version >= decided.Max(d => d.MapVersion));
        Assert.All(PartitionMapView.Of(leader.Membership.Current.Partitions!).Partitions, p => Assert.Equal(leader.Uid, p.PreferredLeader));
    }

    /// <summary>On a slow machine, the command can end before its transfer does. Any other failure fails the test.</summary>
    static async Task<PartitionChanged> LeadAsync(ActorClusterClient client, uint partition, string node)
    {
        while (true)
        {
            try
            {
                return await client.Admin.ChangePartitionAsync(new ChangePartition { Partition = partition, LeadOn = node }, Soon);
            }
            catch (OutcomeUnknownException e) when (e.Message.Contains("does not lead partition", StringComparison.Ordinal))
            {
                await UntilAsync(async () => (await client.Admin.PartitionsAsync(Soon)).Partitions_[(int)partition].LeaderName == node);
            }
        }
    }

    static async Task<PartitionInfo> OnlyPartitionAsync(ActorClusterClient client) =>
        Assert.Single((await client.Admin.PartitionsAsync(Soon)).Partitions_);
}
