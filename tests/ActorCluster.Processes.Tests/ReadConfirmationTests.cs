using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Odometers;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Checks that reads of keys and grains stay linearizable when a leader is paused or its links fail in one direction, also while its group sleeps.
/// </summary>
[Collection(nameof(TestNetwork))]
public sealed class ReadConfirmationTests(ITestOutputHelper output) : IDisposable
{
    const int Hosts = 3;
    const int MostHosts = 5;

    /// <summary>The deadline of a request that a fault may block. It is short, so that clients keep sending during the fault.</summary>
    const int ShortDeadlineMs = 300;

    readonly TestNetwork _network = new(MostHosts);

    enum Fault
    {
        Pause,
        DropOutgoing,
        DropIncoming,
    }

    [NetworkFact(isLong: true)]
    public async Task C9_A_replaced_leader_serves_no_stale_read()
    {
        using var cluster = await ClusterOf(Hosts).StartAsync();
        await ReplaceSleepingLeaderAsync(cluster);
        await RunMixedLoadAsync(cluster);
    }

    [NetworkFact(isLong: true)]
    public Task C10_Busy_callers_of_three_nodes_get_no_stale_read() => RunBusyReadersAsync(Hosts);

    [NetworkFact(isLong: true)]
    public Task C10_Busy_callers_of_five_nodes_get_no_stale_read() => RunBusyReadersAsync(MostHosts);

    public void Dispose() => _network.Dispose();

    /// <summary>
    /// Doubles the first node's election timeout, so that it still considers itself the leader after it was replaced. With equal timeouts it would
    /// step down at about the time of the election, which would hide a missing confirmation.
    /// </summary>
    ProcessClusterBuilder ClusterOf(int hosts) => new(Partitions: hosts, "--leader-balance-after", "100ms", "--replication-factor", $"{hosts}")
    {
        Nodes = hosts,
        Network = _network,
        OptionsOf = host => ["--election-ticks-min", host == 0 ? "20" : "10"],
    };

    /// <summary>Replaces the first node as the leader of a sleeping group with each fault, writes through its successor, and reads at it.</summary>
    async Task ReplaceSleepingLeaderAsync(ProcessCluster cluster)
    {
        var (leader, other) = (cluster.Nodes[0], cluster.Nodes[1]);
        var group = await FindGroupAsync(cluster, leader);
        HttpCounter[] counters = [await FindCounterAsync(cluster, group, isGrain: false), await FindCounterAsync(cluster, group, isGrain: true)];
        var written = await Task.WhenAll(counters.Select(counter => IncrementAsync(cluster, counter, other)));
        foreach (var fault in Enum.GetValues<Fault>())
        {
            var readsInSleep = 0;
            await cluster.EventuallyAsync(async () =>
            {
                var served = await ReadAsync("before the fault", HttpNode.DefaultDeadlineMs);
                var replicas = await Task.WhenAll(cluster.Nodes.Select(node => ReplicaAsync(node, group)));
                readsInSleep = served && replicas.All(r => r is { Asleep: true } && r.LeaderName == leader.Name) ? readsInSleep + 1 : 0;
                return readsInSleep >= 3 ? null : $"{group} does not sleep with {leader.Name} as its leader: {string.Join("; ", replicas.ToList())}";
            });

            await InjectAsync(cluster, fault, host: 0);
            written = await Task.WhenAll(counters.Select(counter => IncrementAsync(cluster, counter, other)));
            var role = fault == Fault.Pause ? "paused" : (await ReplicaAsync(leader, group))?.Role;
            output.WriteLine($"{fault}: after the writes of its successor, {leader.Name} is {role}.");

            // These reads still wait when the fault ends, and then race with the messages that were delayed.
            var waiting = ReadAsync($"at the end of {fault}", HttpNode.LongDeadlineMs);
            if (fault != Fault.Pause) await ReadAsync($"during {fault}", ShortDeadlineMs);
            leader.Resume();
            _network.Heal();
            await cluster.EventuallyAsync(async () => await ReadAsync($"after {fault}", ShortDeadlineMs) ? null : $"{leader.Name} serves no reads");
            await waiting;
        }

        // Returns whether all reads succeeded. A write with an unknown outcome can raise a value at any time.
        async Task<bool> ReadAsync(string when, int deadlineMs)
        {
            var values = await Task.WhenAll(counters.Select(counter => counter.ReadAsync(leader, deadlineMs)));
            var stale = counters.Index().Where(c => values[c.Index] < written[c.Index])
                .Select(c => $"{c.Item} is {values[c.Index]} instead of {written[c.Index]}").ToList();
            if (stale.Count > 0) Assert.Fail($"{leader.Name} served a stale read {when}: {string.Join(", ", stale)}\n{cluster.Logs()}");
            return values.All(value => value is not null);
        }
    }

    /// <summary>Injects each fault at another node under load.</summary>
    async Task RunMixedLoadAsync(ProcessCluster cluster)
    {
        await using var load = await Load.StartAsync(cluster, "mixed", ShortDeadlineMs, readsCounters: true);
        foreach (var fault in Enum.GetValues<Fault>())
        {
            await cluster.BalanceLeadersAsync();
            await load.MakesProgressAsync(20, ProcessCluster.Patience);
            await InjectAsync(cluster, fault, host: (int)fault);
            await load.MakesProgressAsync(20, ProcessCluster.Patience);
            _network.Heal();
            await cluster.RestoreAsync();
        }

        output.WriteLine(await load.JudgeAsync());
    }

    /// <summary>Injects each fault at the first node while a client and all nodes have enough reads in flight to confirm them.</summary>
    async Task RunBusyReadersAsync(int hosts)
    {
        using var cluster = await (ClusterOf(hosts) with { Program = Programs.Dll("PurseNode") }).StartAsync();
        await using var reader = await ActorClusterClient.ConnectAsync(cluster.Addresses);

        // The writer finds the new leader while the old one still believes that it leads.
        await using var writer = await ActorClusterClient.ConnectAsync(
            cluster.Addresses, new() { AttemptTimeout = TimeSpan.FromMilliseconds(ShortDeadlineMs) });
        using var load = new OdometerLoad();
        load.StartWriter(writer);
        load.StartReader("the client", OdometerLoad.ReaderOf(reader));
        foreach (var node in cluster.Nodes) load.StartReader(node.Name, (identity, number) => ReadOdometerAsync(node, identity, number));
        foreach (var fault in Enum.GetValues<Fault>())
        {
            await cluster.BalanceLeadersAsync();
            await load.WaitForReadsAsync(OdometerLoad.ReadsToResume);
            await InjectAsync(cluster, fault, host: 0);
            await load.WaitForWritesAsync();
            _network.Heal();
            await cluster.RestoreAsync();
        }

        await load.WaitForReadsAsync(OdometerLoad.ReadsToResume);
        await load.StopAsync();
        output.WriteLine(load.Summary);
    }

    static async Task<int> ReadOdometerAsync(NodeProcess node, string identity, int number)
    {
        var path = $"/v1/grains/odometer/{identity}/{(number % 4 == 0 ? nameof(IOdometer.ReadInTurn) : nameof(IOdometer.Read))}";
        var response = await node.Http.SendAsync(HttpMethod.Post, path, new StringContent("{}"), HttpNode.DefaultDeadlineMs);
        return response.IsOk ? int.Parse(response.Body, CultureInfo.InvariantCulture) : throw new HttpRequestException($"{path}: {response}");
    }

    /// <summary>Injects a fault at a host, and waits until the other nodes lead all partitions.</summary>
    Task InjectAsync(ProcessCluster cluster, Fault fault, int host)
    {
        var hosts = cluster.Nodes.Count;
        var others = Enumerable.Range(0, hosts).Where(other => other != host).ToList();
        if (fault == Fault.Pause) cluster.Nodes[host].Pause();
        else if (fault == Fault.DropOutgoing) others.ForEach(other => _network.Cut(host, other));
        else others.ForEach(other => _network.Cut(other, host));

        return cluster.EventuallyAsync(async () =>
        {
            var groups = await Task.WhenAll(others.Select(other => cluster.Nodes[other].Http.GroupsAsync()));
            var led = groups.SelectMany(g => g ?? []).Where(g => g.IsPartition && g.Leads).DistinctBy(g => g.Id).Count();
            return led == hosts ? null : $"after {fault} at {cluster.Nodes[host].Name}, the other nodes lead {led} of {hosts} partitions";
        });
    }

    /// <summary>Returns the name of a partition's group whose leadership returns to the node after each fault.</summary>
    static async Task<string> FindGroupAsync(ProcessCluster cluster, NodeProcess node)
    {
        List<GroupView>? led = null;
        await cluster.EventuallyAsync(async () =>
        {
            await cluster.BalanceLeadersAsync();
            led = (await node.Http.GroupsAsync())?.Where(g => g.IsPartition && g.Leads).ToList();
            return led is [_] ? null : $"{node.Name} does not lead exactly one partition";
        });
        return led![0].Name;
    }

    static async Task<HttpCounter> FindCounterAsync(ProcessCluster cluster, string group, bool isGrain)
    {
        for (var i = 0; i < 100; i++)
        {
            var counter = new HttpCounter($"number{i}", isGrain);
            if ($"partition {await counter.PartitionAsync(cluster.Nodes[0])}" == group) return counter;
        }

        throw new InvalidOperationException($"None of 100 counters is in {group}.\n{cluster.Logs()}");
    }

    static async Task<long> IncrementAsync(ProcessCluster cluster, HttpCounter counter, NodeProcess node)
    {
        long? sum = null;
        await cluster.EventuallyAsync(async () =>
            (sum = await counter.IncrementAsync(node, HttpNode.DefaultDeadlineMs)) is null ? $"{node.Name} cannot increment {counter}" : null);
        return sum!.Value;
    }

    static async Task<GroupView?> ReplicaAsync(NodeProcess node, string group) =>
        (await node.Http.GroupsAsync())?.SingleOrDefault(g => g.Name == group);
}
