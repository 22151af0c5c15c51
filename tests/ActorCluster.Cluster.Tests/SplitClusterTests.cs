using ActorCluster.Client;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>Partitions of whole nodes are split, moved and merged while clients and nodes write.</summary>
public class SplitClusterTests
{
    const int Writers = 6;

    [Fact]
    public async Task Partitions_split_under_concurrent_writes_without_errors()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var written = new int[Writers];
        await WriteAsync(cluster, written, [.. new uint[] { 0, 1, 2, 3, 0 }.Select(p => new ChangePartition { Partition = p })]);
        Assert.Equal(9, cluster.Nodes[2].Membership.Current.Partitions!.Partitions.Count);
        await CheckAsync(cluster.Nodes[0], written);

        // The new groups' data is durable on disk.
        await cluster.RestartAsync(2);
        await cluster.Nodes[1].StopAsync();
        await CheckAsync(cluster.Nodes[2], written);
    }

    /// <summary>The two partitions have different replicas when the merge is requested, and nothing remains of them afterward.</summary>
    [Fact]
    public async Task Partitions_merge_under_concurrent_writes_without_errors()
    {
        // no automatic replica moves
        await using var cluster = await new ClusterBuilder(4).Partitions(2).Options(o => o.PlacementInterval = TimeSpan.FromHours(1)).StartAsync();
        var map = cluster.Nodes[0].Membership.Current.Partitions!;
        var without = cluster.Nodes.First(n => !map.Partitions[0].Replicas.Contains(n.Uid.Value));
        var written = new int[Writers];
        await WriteAsync(
            cluster,
            written,
            new ChangePartition { Partition = 0 },
            new ChangePartition { Partition = 0 },
            new ChangePartition { Partition = 2, MoveTo = without.Name },
            new ChangePartition { Partition = 0, MergeNext = true },
            new ChangePartition { Partition = 0, MergeNext = true });

        Assert.Equal([0u, 1u], cluster.Nodes[2].Membership.Current.Partitions!.Partitions.Select(p => p.Id));
        await CheckAsync(cluster.Nodes[0], written);

        // A node that was down during the next merge has replicas of groups that no longer exist, and none of the new group.
        await cluster.Nodes[3].StopAsync();
        await WriteAsync(cluster, written, new ChangePartition { Partition = 1 }, new ChangePartition { Partition = 1, MergeNext = true });
        await cluster.StartNodeAsync(3);
        await cluster.Nodes[3].Joined;
        await CheckAsync(cluster.Nodes[3], written);
    }

    /// <summary>An election timeout exceeds the deadline of the writes here, so only a merged group that elects immediately serves them.</summary>
    [Fact]
    public async Task G7_A_merge_needs_no_election_timeout_while_its_preferred_leader_is_down()
    {
        var electionTicks = new ActorClusterOptions().ElectionTicksMin;
        await using var cluster = await new ClusterBuilder(3).Partitions(1)
            .Options(o => (o.PlacementInterval, o.ElectionTicksMin) = (TimeSpan.FromHours(1), electionTicks)).StartAsync();
        await WriteAsync(cluster, new int[Writers], new ChangePartition());
        var preferred = cluster.Nodes.Single(node => node.Uid.Value == node.Membership.Current.Partitions!.Partitions[0].Replicas[0]);
        electionTicks = 1000;
        foreach (var (number, node) in cluster.Nodes.Index().Where(other => other.Item != preferred).ToList())
        {
            await node.StopAsync();
            var started = await cluster.StartNodeAsync(number);
            await UntilAsync(() => started.Groups.Count(group => !group.Status.Leader.IsNone) == 3);
        }

        await preferred.StopAsync();
        var survivor = cluster.Nodes.First(node => node != preferred);
        await UntilAsync(() => survivor.Groups.All(group => !group.Status.Leader.IsNone && group.Status.Leader != preferred.Uid));
        var options = new ActorClusterClientOptions { RequestTimeout = TimeSpan.FromSeconds(45) };
        await using var client = await ActorClusterClient.ConnectAsync([survivor.System.Address], options);
        await client.Admin.ChangePartitionAsync(new() { MergeNext = true }, Soon);
        while (survivor.Membership.Current.Partitions!.Partitions.Count > 1) await client.Kv.PutAsync("key", new byte[1]);
    }

    [Fact]
    public async Task An_oversized_partition_is_split_automatically()
    {
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(1).Options(o => o.SplitMegabytes = 1).StartAsync();
        var value = ByteString.CopyFrom(new byte[50_000]);
        for (var i = 0; i < 30; i++)
            Assert.Null(
                (await cluster.Nodes[0].Kv.ExecuteAsync($"{i}", new KvRequest { Put = new KvPut { Key = $"{i}", Value = value } }, Soon)).Failure);

        await cluster.Nodes[0].KnowsAsync(
            members => members.Partitions is { Partitions.Count: 2 } map && map.Partitions.All(p => p.CarriedBy == 0 && p.Holders.Count == 0));
        for (var i = 0; i < 30; i++)
            Assert.Equal(value, (await cluster.Nodes[0].Kv.ExecuteAsync($"{i}", new KvRequest { Get = new KvGet { Key = $"{i}" } }, Soon)).Value);
    }

    /// <summary>Applies partition changes one at a time while all writers run.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="written">The write count of each writer, updated in place.</param>
    /// <param name="changes">The changes to request.</param>
    static async Task WriteAsync(InProcessCluster cluster, int[] written, params ChangePartition[] changes)
    {
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
        using var isEnough = new CancellationTokenSource();
        var writers = Enumerable.Range(0, Writers).Select(w => Task.Run(async () =>
        {
            for (; !isEnough.IsCancellationRequested; written[w]++)
            {
                var (key, node) = (KeyOf(w, written[w]), cluster.Nodes[w % 3]);
                var put = new KvRequest { Put = new KvPut { Key = key, Value = ByteString.CopyFromUtf8($"{written[w]}") } };
                if (w < 3)
                {
                    Assert.Null((await node.Kv.ExecuteAsync(key, put, Soon)).Failure);
                    await node.Grains.CallAsync<CounterValue>("counter", $"c{w}", new CounterAdd { Amount = 1 }, Soon);
                }
                else
                {
                    await client.Kv.PutAsync(key, put.Put.Value.ToByteArray(), ct: Soon);
                    await client.Grains.CallAsync<CounterValue>("counter", $"c{w}", new CounterAdd { Amount = 1 }, Soon);
                }
            }
        })).ToArray();

        foreach (var one in changes)
        {
            var change = client.Admin.ChangePartitionAsync(one, Soon);
            await Task.WhenAny([change, .. writers]).Unwrap();
            var version = (await change).MapVersion;
            // The next change may be requested through any of these nodes.
            await Task.WhenAll(cluster.Nodes.Take(3).Select(node => node.KnowsAsync(
                members =>
                    members.Partitions is { } map && map.Version > version
                        && map.Partitions.All(p => p.CarriedBy == 0 && p.Holders.Count == 0 && !p.TakesNext))));
        }

        isEnough.Cancel();
        await Task.WhenAll(writers);
    }

    static async Task CheckAsync(ClusterNode node, int[] written)
    {
        for (var w = 0; w < Writers; w++)
        {
            Assert.True(written[w] > 0);
            Assert.Equal(written[w], (await node.Grains.CallAsync<CounterValue>("counter", $"c{w}", new CounterGet(), Soon)).Value);
            for (var i = Math.Max(0, written[w] - 40); i < written[w]; i++)
            {
                var key = KeyOf(w, i);
                Assert.Equal($"{i}", (await node.Kv.ExecuteAsync(key, new KvRequest { Get = new KvGet { Key = key } }, Soon)).Value.ToStringUtf8());
            }
        }
    }

    static string KeyOf(int writer, int number) => $"key {writer}/{number % 40}";
}
