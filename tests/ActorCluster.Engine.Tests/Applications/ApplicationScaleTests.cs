using System.Diagnostics;
using ActorCluster.Engine.Tests.InMemory;
using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>Measures what application nodes cost a storage node. APPLICATION_NODES sets their number.</summary>
[Collection(nameof(CountsAllocations))]
[Trait(Suite.Name, Suite.Full)]
public sealed class ApplicationScaleTests(ITestOutputHelper output)
{
    static readonly int Nodes = Sweep.Size("APPLICATION_NODES", usual: 40, large: 1_000);

    static readonly GrainSimulationOptions Calm =
        new() { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true, Limit = TimeSpan.FromHours(10) };

    /// <remarks>Allocations stand for time, because they are exact. They include the application nodes' own, so they are an upper bound.</remarks>
    [Fact]
    public void Attached_nodes_cost_time_and_memory_in_proportion_to_their_number()
    {
        Measure(1);
        var (one, quarter, all) = (Measure(1), Measure(Nodes / 4), Measure(Nodes));
        Assert.InRange(PerNode(all, cost => cost.Objects), 1, 1.1 * PerNode(quarter, cost => cost.Objects));
        Assert.InRange(PerNode(all, cost => cost.BytesToAttach), 1, 1.25 * PerNode(quarter, cost => cost.BytesToAttach));
        Assert.InRange(PerNode(all, cost => cost.BytesPerSecond), 1, 1.1 * PerNode(quarter, cost => cost.BytesPerSecond));

        double PerNode(Cost cost, Func<Cost, long> of) => (of(cost) - of(one)) / (cost.Nodes - 1.0);
    }

    [Fact]
    public void Nodes_that_have_come_and_gone_leave_nothing_behind() => GrainSimulation.Run(1, Kinds, async cluster =>
    {
        cluster.Run.Applications.FillsSlots = false;
        await FillRequestHistoryAsync(cluster);
        var before = await ChurnAsync(cluster, rounds: 2);
        var after = await ChurnAsync(cluster, rounds: Nodes);
        output.WriteLine($"{before.Count} objects after 20 nodes, and {after.Count} after {10 * Nodes} more");
        var grown = after.ByType.Keys.Where(type => after.ByType[type] > before.ByType.GetValueOrDefault(type) + 20);
        var left = grown.Union(after.ByType.Keys.Where(type => type.Name is "AttachedNode" or "ApplicationNode")).Select(after.Explain).ToList();
        Assert.True(left.Count == 0, string.Join('\n', left));

        // The one that remains is the storage node's own.
        Assert.Equal(1, after.ByType.Single(type => type.Key.Name == "Attachment").Value);
        Assert.Equal(Nodes + 2, cluster.State<RegisterState>("register", "r0").Value);
    }, Calm with { ApplicationNodes = 10 });

    static GrainKinds Kinds(TimeProvider time) => new GrainKinds().Add("register", () => new RegisterGrain(time)).Add<TicketsGrain>("tickets");

    /// <summary>Starts ten nodes in each round, gives them durable and in-memory grains, and ends them in three ways.</summary>
    static async Task<HeldObjects> ChurnAsync(GrainCluster cluster, int rounds)
    {
        var (nodes, client) = (cluster.Run.Applications, cluster.Client());
        for (var round = 0; round < rounds; round++)
        {
            for (var slot = 0; slot < nodes.Slots; slot++) nodes.Start(slot);
            await SettleAsync(cluster);
            await Task.WhenAll(Enumerable.Range(0, 10).Select(n => Task.WhenAll(client.Register($"r{n}").Add(), client.Tickets($"t{n}").Take("a"))));
            for (var slot = 0; slot < 6; slot++) nodes.Kill(slot, closesConnections: slot > 0 || round % 10 > 0);
            await Task.WhenAll(Enumerable.Range(6, 4).Select(nodes.StopAsync));
        }

        // Deadlines and the records of recent calls end.
        await Task.Delay(TimeSpan.FromMinutes(3), cluster.Time);
        return new HeldObjects(cluster.Run.Running(cluster.Run.Nodes[0])!);
    }

    /// <summary>The statistics keep the last 120 slots of 30 seconds, so they would otherwise grow with the time that a churn takes.</summary>
    static async Task FillRequestHistoryAsync(GrainCluster cluster)
    {
        await SettleAsync(cluster);
        var client = cluster.Client();
        for (var slot = 0; slot <= 120; slot++)
        {
            await Task.WhenAll(client.Register("history").Add(), client.Tickets("history").Take("a"));
            await Task.Delay(TimeSpan.FromSeconds(30), cluster.Time);
        }
    }

    static async Task SettleAsync(GrainCluster cluster)
    {
        while (!cluster.Run.Applications.IsSettled) await Task.Delay(TimeSpan.FromMilliseconds(50), cluster.Time);
    }

    Cost Measure(int nodes)
    {
        const int Seconds = 20;
        Cost? cost = null;
        var start = GC.GetAllocatedBytesForCurrentThread();
        GrainSimulation.Run(1, Kinds, async cluster =>
        {
            await SettleAsync(cluster);
            var toAttach = GC.GetAllocatedBytesForCurrentThread() - start;
            await Task.Delay(TimeSpan.FromSeconds(5), cluster.Time);
            var (attached, clock) = (GC.GetAllocatedBytesForCurrentThread(), Stopwatch.StartNew());
            await Task.Delay(TimeSpan.FromSeconds(Seconds), cluster.Time);
            var (perSecond, elapsed) = ((GC.GetAllocatedBytesForCurrentThread() - attached) / Seconds, clock.Elapsed / Seconds);
            var storage = cluster.Run.Running(cluster.Run.Nodes[0])!;
            Assert.Equal(nodes, storage.AttachedNodes);
            cost = new Cost(nodes, new HeldObjects(storage).Count, toAttach, perSecond);
            output.WriteLine($"{cost}, and {elapsed.TotalMilliseconds:F2} ms per second for the whole simulation");
        }, Calm with { ApplicationNodes = nodes });
        return cost!;
    }

    sealed record Cost(int Nodes, long Objects, long BytesToAttach, long BytesPerSecond);
}
