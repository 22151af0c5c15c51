using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Testing.Invoices;
using Xunit.Abstractions;

namespace ActorCluster.Grains.Tests;

/// <summary>Counts what the caller and three nodes allocate together, because the simulation has neither real links nor real replicas.</summary>
[CollectionDefinition(nameof(QueryAllocationTests), DisableParallelization = true)] // The test counts the allocations of the process.
[Collection(nameof(QueryAllocationTests))]
[Trait(Suite.Name, Suite.Full)]
public sealed class QueryAllocationTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_query_of_one_row_allocates_at_most_three_times_as_much_with_256_partitions_as_with_16()
    {
        var (few, many) = (await MeasureAsync(partitions: 16), await MeasureAsync(partitions: 256));

        output.WriteLine($"{few} bytes with 16 partitions, and {many} bytes with 256");
        Assert.InRange(many, 1, 3 * few);
    }

    /// <summary>Returns the least bytes of many queries, because the background work of the nodes adds to some of them.</summary>
    static async Task<long> MeasureAsync(int partitions)
    {
        await using var cluster = await TestCluster.StartAsync(partitions: partitions, kinds: () => new GrainKinds().Add<InvoiceGrain>("invoice"));
        var grains = new GrainClient(cluster.Nodes[0].Runtime.Caller);
        await grains.Invoice("a").Put(Invoice.Of(0));
        var deadline = TestCluster.Soon();
        while ((await grains.ListGrains("invoice").GetIndexesAsync(deadline)).Any(index => index.Phase != GrainIndexPhase.Ready))
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, deadline);

        var query = grains.Query<Invoice>("invoice").Where(invoice => invoice.Customer == "ann");
        var least = long.MaxValue;
        for (var i = 0; i < 100; i++)
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            var page = await query.ToPageAsync();
            least = Math.Min(least, GC.GetTotalAllocatedBytes(precise: true) - before);
            Assert.Single(page.Items);
        }

        return least;
    }
}
