using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Admin;
using ActorCluster.Testing.Odometers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Sends reads to a replaced leader that still serves. It replies with its old values, so only the support that its followers have withdrawn keeps
/// a busy caller from returning them. The calling node is an application node, because a member learns of the successor before it calls.
/// </summary>
[Collection(nameof(TestNetwork))]
public sealed class TwoLeadersReadConfirmationTests(ITestOutputHelper output)
{
    /// <summary>A caller leaves the confirmation to the leader after a stamp was late, as on a busy machine. Such a round proves nothing.</summary>
    const int MostRounds = 8;

    [NetworkFact(isLong: true)]
    public Task C10_A_client_of_three_nodes_gets_no_stale_read_while_two_leaders_serve() => FromClientAsync(hosts: 3);

    [NetworkFact(isLong: true)]
    public Task C10_A_client_of_five_nodes_gets_no_stale_read_while_two_leaders_serve() => FromClientAsync(hosts: 5);

    [NetworkFact(isLong: true)]
    public Task C10_A_node_that_calls_three_nodes_gets_no_stale_read_while_two_leaders_serve() => FromNodeAsync(hosts: 3);

    [NetworkFact(isLong: true)]
    public Task C10_A_node_that_calls_five_nodes_gets_no_stale_read_while_two_leaders_serve() => FromNodeAsync(hosts: 5);

    async Task FromClientAsync(int hosts)
    {
        using var network = new TestNetwork(hosts);
        using var cluster = await StartAsync(network, hosts);
        await using var client = await cluster.ConnectAsync();
        await ReadAsync(network, cluster, client);
    }

    async Task FromNodeAsync(int hosts)
    {
        using var network = new TestNetwork(hosts);
        using var cluster = await StartAsync(network, hosts);
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddActorCluster(node => (node.Storage, node.Seeds, node.RequestTimeout) = (false, [.. cluster.Addresses], WaitTimeout));
        using var host = builder.Build();
        await host.StartAsync(Soon);
        try
        {
            var node = host.Services.GetRequiredService<ClusterNode>();
            await node.Joined.WaitAsync(Soon);
            await ReadAsync(network, cluster, node.Grains);
        }
        finally
        {
            await host.StopAsync(Soon);
        }
    }

    /// <summary>The first node needs 50 s to notice that it has lost its majority, and the others replace it after 1 s.</summary>
    static Task<ProcessCluster> StartAsync(TestNetwork network, int hosts) =>
        new ProcessClusterBuilder(Partitions: 1, "--replication-factor", $"{hosts}", "--leader-balance-after", "24h", "--removal", "manual")
        {
            Nodes = hosts,
            Network = network,
            Program = Programs.Dll("PurseNode"),
            OptionsOf = host => ["--election-ticks-min", host == 0 ? "1000" : "20"],
        }.StartAsync();

    static async Task<GroupView> ReplicaAsync(NodeProcess node) =>
        (await UntilAsync(node.Http.GroupsAsync, groups => groups is not null))!.Single(group => group.IsPartition);

    /// <summary>Returns how many calls of odometers a node has replied to with a result.</summary>
    static async Task<double> CountRepliesAsync(NodeProcess node)
    {
        const string Kind = "kind=\"odometer\"";
        var metrics = await NodeMetrics.ReadAsync([node]);
        return metrics.Of(node, "actorcluster_grains_call_duration_seconds_count", Kind)
            - metrics.Of(node, "actorcluster_grains_call_failures_total", Kind);
    }

    async Task ReadAsync(TestNetwork network, ProcessCluster cluster, IGrainCaller caller)
    {
        using var load = new OdometerLoad();
        await using var admin = await cluster.ConnectAsync();
        var (reader, old) = (OdometerLoad.ReaderOf(caller), cluster.Nodes[0]);

        // A caller collects stamps only on the connections that it has, so it first calls each node as the leader.
        foreach (var node in cluster.Nodes.Skip(1)) await LeadAsync(node);
        for (var round = 1; !await TryRoundAsync(); round++)
            Assert.True(round < MostRounds, $"In none of {round} rounds did {old.Name} serve the caller after it was replaced.\n{cluster.Logs()}");

        async Task LeadAsync(NodeProcess node)
        {
            await UntilAsync(
                () => Record.ExceptionAsync(() => admin.Admin.ChangePartitionAsync(new ChangePartition { LeadOn = node.Name })),
                error => error is null);
            await load.AdvanceAllAsync(caller);
        }

        async Task<bool> TryRoundAsync()
        {
            await LeadAsync(old);
            await load.ReadAsync("before the fault", reader, OdometerLoad.ReadsToResume);
            var (successor, term) = await ReplaceAsync(network, cluster);

            // A write that waited at the old leader would hold back its reads. A new client learns the leader from the successor.
            await using (var writer = await ActorClusterClient.ConnectAsync([successor.Settings.Address], new() { RequestTimeout = WaitTimeout }))
                await load.AdvanceAllAsync(writer);

            // The caller was idle, so it calls the old leader first. Only the successor can complete these reads.
            var before = await CountRepliesAsync(old);
            await load.ReadAsync("during the fault", reader, 4 * OdometerLoad.InFlight);
            var (replies, replica) = (await CountRepliesAsync(old) - before, await ReplicaAsync(old));
            output.WriteLine($"After writes in term {term}, {old.Name} has replied to {replies} reads as {replica.Role} in term {replica.Term}.");
            load.AssertNoWrongRead();
            load.AssertNoFailure();

            network.Heal();
            if (replies > 0 && replica.Leads && replica.Term < term) return true;
            await cluster.ServesAsync();
            return false;
        }
    }

    /// <summary>Cuts off the first node, and returns its successor with its term. The callers still reach all nodes.</summary>
    static async Task<(NodeProcess Node, ulong Term)> ReplaceAsync(TestNetwork network, ProcessCluster cluster)
    {
        // As many nodes as possible stay with the old leader. Their stamps remain valid, but are too few.
        var minority = cluster.Nodes.Count / 2;
        foreach (var host in Enumerable.Range(0, minority))
        {
            foreach (var other in Enumerable.Range(minority, cluster.Nodes.Count - minority))
            {
                network.Cut(host, other);
                network.Cut(other, host);
            }
        }

        var replicas = await UntilAsync(
            () => Task.WhenAll(cluster.Nodes.Skip(minority).Select(ReplicaAsync)), all => all.Any(replica => replica.Leads));
        var (index, leader) = replicas.Index().First(replica => replica.Item.Leads);
        return (cluster.Nodes[minority + index], leader.Term);
    }
}
