using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>Checks on real processes that a write through any node reaches all of them once.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class ReplicationScenarioTests(SharedClusters clusters)
{
    [Theory]
    [PartitionCounts]
    public async Task B2_A_write_through_any_node_is_committed_and_applied(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        foreach (var node in cluster.Nodes)
        {
            var key = SharedClusters.Key("t2", partitions);
            var before = await cluster.ProgressAsync();
            var response = await node.Http.PutAsync(key, "222", HttpNode.LongDeadlineMs);
            Assert.True(response.IsOk, $"{node.Name}: {response}");
            Assert.Contains($"\"key\":\"{key}\"", response.Body, StringComparison.Ordinal);
            await cluster.ReadsAsync(key, "222"); // A leader publishes its status after its reply, and before it serves the next read.
            var after = await cluster.ProgressAsync();
            Assert.True(after.Commit > before.Commit && after.Last > before.Last, $"{before} → {after}");
        }

        await cluster.EventuallyAsync(
            async () => (await cluster.GroupsAsync())?.Values.SelectMany(g => g).All(g => g.AppliedIndex >= g.CommitIndex) == true
            ? null
            : "a replica has not applied what it knows to be committed");
    }

    [Theory]
    [PartitionCounts]
    public async Task C1_A_write_is_readable_through_every_node(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var key = SharedClusters.Key("t2", partitions);
        Assert.True((await cluster.Nodes[1].Http.PutAsync(key, "222", HttpNode.LongDeadlineMs)).IsOk);
        foreach (var node in cluster.Nodes)
        {
            var response = await node.Http.GetAsync(key, HttpNode.LongDeadlineMs);
            Assert.True(response.Value == "222", $"{node.Name}: {response}");
        }
    }

    /// <summary>Guarantee G4, for callers without a session.</summary>
    [Theory]
    [PartitionCounts]
    public async Task C1_A_call_of_a_grain_over_HTTP_counts_once_whichever_nodes_it_is_sent_to(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var counter = "/v1/grains/counter/" + SharedClusters.Key("visits", partitions);
        foreach (var node in cluster.Nodes)
        {
            var body = new StringContent("""{"amount":5}""") { Headers = { { "Idempotency-Key", "once" } } };
            var response = await node.Http.SendAsync(HttpMethod.Post, counter + "/CounterAdd", body, HttpNode.LongDeadlineMs);
            Assert.True(response is { IsOk: true, Body: """{ "value": "5" }""" }, $"{node.Name}: {response}");
        }

        Assert.Contains(
            "\"active\":true",
            (await cluster.Nodes[0].Http.SendAsync(HttpMethod.Get, counter, null, HttpNode.LongDeadlineMs)).Body,
            StringComparison.Ordinal);
    }

    [Theory]
    [PartitionCounts]
    public async Task C2_Sequential_writes_are_all_readable(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var before = await cluster.ProgressAsync();
        var keys = Enumerable.Range(1, 3).Select(i => SharedClusters.Key($"o{i}", partitions)).ToList();
        foreach (var key in keys) Assert.True((await cluster.Nodes[0].Http.PutAsync(key, key, HttpNode.LongDeadlineMs)).IsOk);
        foreach (var key in keys) await cluster.ReadsAsync(key, key);
        var after = await cluster.ProgressAsync();
        Assert.True(after.Commit >= before.Commit + 3, $"{before} → {after}");
    }

    [Theory]
    [PartitionCounts]
    public async Task H1_Every_entry_is_applied_once(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        await SettledAsync(cluster);
        var before = await cluster.GroupsAsync();
        for (var i = 1; i <= 5; i++) await cluster.WriteAsync(cluster.Nodes[i % 3], SharedClusters.Key($"h{i}", partitions), "1");
        await SettledAsync(cluster);
        var after = await cluster.GroupsAsync();

        Assert.NotNull(before);
        Assert.NotNull(after);
        foreach (var node in cluster.Nodes)
        {
            ulong moved = 0;
            foreach (var (was, now) in before[node].Zip(after[node]))
            {
                Assert.Equal(was.Name, now.Name);
                // The number of entries applied since then must equal the advance of the applied index.
                Assert.True(
                    now.AppliedEntries - was.AppliedEntries == now.AppliedIndex - was.AppliedIndex,
                    $"{node.Name} {now.Name}: applied {was.AppliedEntries} → {now.AppliedEntries}, index {was.AppliedIndex} → {now.AppliedIndex}");
                if (now.IsPartition) moved += now.AppliedIndex - was.AppliedIndex;
            }

            Assert.True(moved >= 5, $"{node.Name} applied {moved} entries for five writes");
        }
    }

    /// <summary>Waits until all replicas have applied everything that any of them has.</summary>
    static Task SettledAsync(ProcessCluster cluster) => cluster.EventuallyAsync(async () =>
    {
        if (await cluster.GroupsAsync() is not { } all) return "a node does not show its groups";
        var uneven = all.Values.SelectMany(g => g).GroupBy(g => g.Name)
            .Where(g => g.Select(r => r.AppliedIndex).Distinct().Count() != 1 || g.Any(r => r.AppliedIndex != r.LastIndex)).ToList();
        return uneven.Count == 0 ? null : $"{uneven[0].Key} is applied up to {string.Join(' ', uneven[0].Select(r => r.AppliedIndex))}";
    });
}
