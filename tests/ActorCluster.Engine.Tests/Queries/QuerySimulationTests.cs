using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Invoices;

namespace ActorCluster.Engine.Tests.Queries;

/// <summary>The documented consistency of queries holds during kills, network faults, splits and merges.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class QuerySimulationTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 4, large: 100, quick: 2);

    /// <summary>One state is too large for the reply of a partition, so it is fetched separately.</summary>
    static readonly Invoice[] All =
        [.. Enumerable.Range(0, 44).Select(Invoice.Of), Invoice.Of(45) with { Labels = new() { ["text"] = new('x', 600_000) } }];

    [Fact]
    public void Pages_return_each_unchanged_grain_once_and_see_every_acknowledged_write() => GrainSimulation.Check(
        new GrainKinds().Add<InvoiceGrain>("invoice"),
        async cluster =>
        {
            await Task.WhenAll(All.Select(invoice => PutAsync(cluster, Invoice.IdOf(invoice.Number), invoice)));
            await Task.WhenAll(PageAsync(cluster, 1), PageAsync(cluster, 20), ReadOwnWritesAsync(cluster));
        },
        Seeds,
        new GrainSimulationOptions { Splits = 4, Merges = 3, RecordsCrashes = true });

    static async Task PageAsync(GrainCluster cluster, int limit)
    {
        var (numbers, after) = (new List<int>(), (string?)null);
        do
        {
            // Each page uses another client, which may have another partition map.
            var query = cluster.Client(numbers.Count % 4).Query<Invoice>("invoice").WithPrefix("i");
            (var items, after, _) = await RetryAsync(cluster, () => query.Where(i => !i.IsUrgent).OrderBy(i => i.Total).ToPageAsync(limit, after));
            numbers.AddRange(items.Select(item => item.State.Number));
            Assert.Equal(All.Length, await RetryAsync(cluster, () => query.CountAsync()));
            await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Time);
        }
        while (after is not null);
        Assert.Equal(All.Where(i => !i.IsUrgent).OrderBy(i => i.Total).Select(i => i.Number), numbers);
    }

    static async Task ReadOwnWritesAsync(GrainCluster cluster)
    {
        for (var written = 1; written <= 20; written++)
        {
            await PutAsync(cluster, $"new{written}", new Invoice { Customer = "new" });
            Assert.Equal(written, await RetryAsync(cluster, cluster.Client(5).Invoice("new1").CountOfSameCustomer));
        }
    }

    static Task<bool> PutAsync(GrainCluster cluster, string identity, Invoice invoice) => RetryAsync(cluster, async () =>
    {
        await cluster.Client().Invoice(identity).Put(invoice);
        return true;
    });

    static async Task<T> RetryAsync<T>(GrainCluster cluster, Func<Task<T>> request)
    {
        while (true)
        {
            try
            {
                return await request();
            }
            catch (RequestFailedException e) when (e.IsTransient || e.Outcome == OutcomeKind.Unknown)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Time);
            }
        }
    }
}
