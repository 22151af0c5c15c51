using ActorCluster.Grains.Actors;
using ActorCluster.Raft;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Tests the messages and reminders of turns on real nodes that lose leaders and outcomes.</summary>
public class EffectsClusterTests
{
    static GrainKinds Kinds() => new GrainKinds().Add<NumberingGrain>("numbering").Add<JournalGrain>("journal");

    static Task<TestCluster> StartAsync(int partitions = 4, GrainOptions? grains = null, Func<IReplicaGroup, IReplicaGroup>? wrap = null) =>
        TestCluster.StartAsync(partitions: partitions, kinds: Kinds, grains: grains, wrap: wrap);

    /// <summary>Polls until the journal has the given number of entries.</summary>
    static async Task<IReadOnlyList<string>> ReadAsync(TestCluster cluster, string journal, int entries, CancellationToken patience = default)
    {
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        if (!patience.CanBeCanceled) patience = TestCluster.Soon();
        while (true)
        {
            var paths = (await cluster.Nodes[0].Runtime.Grains.CallAsync<FieldMask>("journal", journal, new Empty(), patience)).Paths;
            if (paths.Count >= entries) return paths;
            await again.WaitForNextTickAsync(patience);
        }
    }

    [Fact]
    public async Task Messages_arrive_once_and_in_order_despite_lost_outcomes_and_leaders()
    {
        const int senders = 6, rounds = 8, perRound = 3;
        await using var cluster = await StartAsync(wrap: group => new LosingGroup(group));
        for (var round = 0; round < rounds; round++)
        {
            var calls = Enumerable.Range(0, senders).Select(i =>
                cluster.Nodes[i % 2].Runtime.Grains.CallAsync<Empty>(
                    "numbering", $"{i}>journal {i % 3}", new Int32Value { Value = perRound }, TestCluster.Soon()));
            await Task.WhenAll(calls);
            // Every partition changes its leader while messages are in flight.
            foreach (var replica in cluster.Nodes.SelectMany(n => n.Runtime.State.Replicas).ToArray())
                replica.Group.HandLeadershipTo(cluster.Nodes[round % cluster.Nodes.Count].Uid);
            if (round == rounds / 2) await cluster.KillAsync(cluster.Nodes[2]);
        }

        for (var journal = 0; journal < 3; journal++)
        {
            var entries = await ReadAsync(cluster, $"journal {journal}", senders / 3 * rounds * perRound);
            var bySender = entries.GroupBy(e => e[..e.IndexOf(':')]).ToArray();
            Assert.Equal(senders / 3, bySender.Length);
            Assert.All(bySender, sender => Assert.Equal(Enumerable.Range(1, rounds * perRound).Select(n => $"{sender.Key}:{n}"), sender));
        }
    }

    [Fact]
    public async Task An_undeliverable_message_blocks_no_others_and_its_sender_is_notified()
    {
        await using var cluster = await StartAsync(partitions: 1, grains: new GrainOptions { MaxDeploymentWait = TimeSpan.FromMilliseconds(100) });
        var grains = cluster.Nodes[0].Runtime.Grains;
        await grains.CallAsync<Empty>("numbering", "a", new StringValue { Value = "nobody" }, TestCluster.Soon()); // an unknown kind
        await grains.CallAsync<Empty>("numbering", "a", new StringValue { Value = "counter" }, TestCluster.Soon()); // does not handle it
        await grains.CallAsync<Empty>("numbering", "a", new StringValue { Value = "journal" }, TestCluster.Soon());
        Assert.Equal(["a:3"], await ReadAsync(cluster, "x", 1));
        Assert.Equal(["counter/x", "nobody/x"], (await ReadAsync(cluster, "undelivered", 2)).Order());
    }

    [Fact]
    public async Task A_reminder_due_while_its_node_is_lost_fires_once_on_the_new_leader()
    {
        await using var cluster = await StartAsync(partitions: 1);
        var leader = cluster.LeaderOf("r");
        var other = cluster.Nodes.First(n => n != leader);
        await other.Runtime.Grains.CallAsync<Empty>("journal", "r", Duration.FromTimeSpan(TimeSpan.FromMilliseconds(300)), TestCluster.Soon());
        await cluster.KillAsync(leader);
        await cluster.LedAsync();
        Assert.Equal(["reminded"], await ReadAsync(cluster, "r", 1));
        // Run one more turn of the same grain. If the reminder had fired twice, the duplicate would be visible now.
        await other.Runtime.Grains.CallAsync<Empty>("journal", "r", new StringValue { Value = "end" }, TestCluster.Soon());
        Assert.Equal(["reminded", "end"], await ReadAsync(cluster, "r", 2));
    }

    [Fact]
    public async Task A_periodic_reminder_fires_again()
    {
        await using var cluster = await StartAsync(partitions: 1);
        await cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("journal", "r", new BytesValue(), TestCluster.Soon());
        Assert.Equal(["again", "again"], (await ReadAsync(cluster, "r", 2)).Take(2));
    }

    /// <summary>The number of reminders: 10,000 by default, and more in .ci/long.</summary>
    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public async Task Many_reminders_due_at_the_same_time_each_fire_once()
    {
        var many = Sweep.Size("REMINDERS", usual: 2_000, large: 100_000);
        await using var cluster = await TestCluster.StartAsync(nodes: 1, replicas: 1, kinds: Kinds);
        using var patience = new CancellationTokenSource(TestCluster.Patience * (1 + (many / 5_000)));
        var due = Timestamp.FromDateTimeOffset(DateTimeOffset.UtcNow.AddSeconds(1));
        var grains = Enumerable.Range(0, many / ReplicatedGrain.MaxReminders).Select(i => $"r{i}").ToArray();
        await Task.WhenAll(grains.Select(g => cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("journal", g, due, patience.Token)));
        foreach (var grain in grains)
        {
            var came = await ReadAsync(cluster, grain, ReplicatedGrain.MaxReminders, patience.Token);
            Assert.Equal(Enumerable.Range(0, ReplicatedGrain.MaxReminders).Select(i => $"{i}").Order(), came.Order());
        }
    }
}
