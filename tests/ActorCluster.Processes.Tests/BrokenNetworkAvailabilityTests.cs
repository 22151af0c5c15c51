using System.Diagnostics;
using ActorCluster.Processes.Tests.Fixture;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Writes through real nodes during a fault that lasts.</summary>
[Collection(nameof(TestNetwork))]
public sealed class BrokenNetworkAvailabilityTests(ITestOutputHelper output)
{
    const int Partitions = 6;

    static readonly TimeSpan Reaction = TimeSpan.FromSeconds(15);
    static readonly TimeSpan Observed = TimeSpan.FromSeconds(15);

    [NetworkFact(isLong: true)]
    public Task Writes_succeed_while_a_link_is_cut() => CheckAsync(network =>
    {
        network.Cut(0, 1);
        network.Cut(1, 0);
    });

    [NetworkFact(isLong: true)]
    public Task Writes_succeed_while_a_link_is_cut_in_one_direction() => CheckAsync(network => network.Cut(0, 1));

    async Task CheckAsync(Action<TestNetwork> fault)
    {
        using var network = new TestNetwork(3);
        using var cluster = await new ProcessClusterBuilder(Partitions) { Network = network }.StartAsync();
        await cluster.BalanceLeadersAsync();

        fault(network);
        var writes = await WriteAsync(cluster);

        var failed = writes.Where(write => !write.IsOk).ToList();
        output.WriteLine($"{failed.Count} of {writes.Length} writes failed; the last of them began after {failed.LastOrDefault().BeganAfter}");
        Assert.NotEmpty(failed);
        Assert.InRange(failed.Count(write => write.BeganAfter >= Reaction), 0, writes.Count(write => write.BeganAfter >= Reaction) / 100);
        var health = await cluster.Nodes[2].Http.HealthAsync();
        Assert.True(health.IsOk, health.ToString());
        Assert.Contains($"{cluster.Nodes[0].Name} is impaired: its link to {cluster.Nodes[1].Name} is down", health.Body, StringComparison.Ordinal);
        Assert.Contains($"{cluster.Nodes[1].Name} is impaired: its link to {cluster.Nodes[0].Name} is down", health.Body, StringComparison.Ordinal);
    }

    /// <summary>Starts writes at a fixed rate, so that the writes that hang do not reduce their own share.</summary>
    static async Task<(TimeSpan BeganAfter, bool IsOk)[]> WriteAsync(ProcessCluster cluster)
    {
        var watch = Stopwatch.StartNew();
        var writes = new List<Task<(TimeSpan, bool)>>();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(30));
        while (watch.Elapsed < Reaction + Observed && await pace.WaitForNextTickAsync())
            writes.Add(PutAsync(cluster.Nodes[writes.Count % 3], $"key-{writes.Count}", watch.Elapsed));
        return await Task.WhenAll(writes);

        static async Task<(TimeSpan, bool)> PutAsync(NodeProcess node, string key, TimeSpan began) =>
            (began, (await node.Http.PutAsync(key, "value")).IsOk);
    }
}
