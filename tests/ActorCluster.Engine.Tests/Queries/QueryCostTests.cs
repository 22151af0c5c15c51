using ActorCluster.Calls;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Invoices;

namespace ActorCluster.Engine.Tests.Queries;

/// <summary>The memory and the requests that a list needs do not grow with the number of partitions.</summary>
public sealed class QueryCostTests
{
    const int Nodes = 3;

    static readonly GrainSimulationOptions Healthy = new() { Nodes = Nodes, Partitions = 16, Faults = [], IsNetworkReliable = true };

    [Fact]
    public void With_the_heap_of_the_Helm_chart_and_64_partitions_24_queries_run_at_once() => Run(Healthy with { Partitions = 64 }, async cluster =>
    {
        await PutAsync(cluster, 3);
        var (reads, program) = (new MemoryBudget(1536L << 20).Reads, cluster.Run.Client(0));
        var time = (SimTime)cluster.Time;
        var caller = SimCaller.Make(program.Caller.Links, program.State, new CallOptions { Reads = reads }, time, cluster.Random);
        var invoices = new GrainClient(caller).Query<Invoice>("invoice");

        // No virtual time passes until the first await, so no query has released its memory.
        var pages = Enumerable.Range(0, 24).Select(_ => (Page: invoices.ToPageAsync(), Reserved: reads.Used)).ToList();

        Assert.Equal(24, pages.DistinctBy(started => started.Reserved).Count());
        Assert.All(await Task.WhenAll(pages.Select(started => started.Page)), page => Assert.Equal(3, page.Items.Count));
        Assert.Equal(0, reads.Used);
    });

    [Fact]
    public void A_page_sends_one_request_to_each_node()
    {
        var requests = 0;
        Run(Observing((_, _) => requests++), async cluster =>
        {
            await PutAsync(cluster, 40);
            var query = cluster.Client().Query<Invoice>("invoice").Where(invoice => invoice.Customer == "ann");
            await query.ToPageAsync();
            requests = 0;

            Assert.Equal([0, 7, 14, 21, 28, 35], (await query.ToPageAsync()).Items.Select(item => item.State.Number));
            Assert.InRange(requests, 1, Nodes);
        });
    }

    [Fact]
    public void Large_states_arrive_in_order_and_a_page_receives_only_the_bytes_that_it_has_reserved()
    {
        var received = 0;
        Run(Observing((_, reply) => received += reply.CalculateSize()), async cluster =>
        {
            await PutAsync(cluster, 16, textLength: 800_000);
            var invoices = cluster.Client().Query<Invoice>("invoice");

            Assert.Equal(800_000, Assert.Single((await invoices.ToPageAsync(1)).Items).State.Labels["text"].Length);
            Assert.InRange(received, 800_000, 3 * Limits.MaxValueBytes);
            await AssertOrderAsync(cluster, 16);
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(60_000)]
    public void Nodes_of_release_0_7_0_ignore_the_other_partitions_and_the_results_are_the_same(int textLength)
    {
        var options = Healthy with
        {
            MaxDelayMs = request =>
            {
                if (request.GrainQueryRequest is not { } sent) return 0;
                request.GrainQueryRequest = new() { Partition = sent.Partition, Query = sent.Query, Slice = sent.Slice, MaxBytes = sent.MaxBytes };
                return 0;
            },
        };
        Run(options, async cluster =>
        {
            await PutAsync(cluster, 20, textLength);
            await AssertOrderAsync(cluster, 20);
        });
    }

    [Fact]
    public void A_grain_that_is_deleted_before_its_deferred_state_is_fetched_is_left_out()
    {
        Func<Task>? delete = null;
        Task? deleted = null;
        var options = Healthy with
        {
            LosesResponse = request => request.GrainQueryRequest is { PageLimit: 0 } && !(deleted ??= delete!()).IsCompleted,
        };
        Run(options, async cluster =>
        {
            await PutAsync(cluster, 3, textLength: 900_000);
            delete = cluster.Client(1).Invoice(Invoice.IdOf(0)).Delete;

            Assert.Equal([1, 2], await NumbersAsync(cluster.Client().Query<Invoice>("invoice")));
        });
    }

    [Theory]
    [InlineData(0u, new ulong[] { 20, 29 }, "page_limit is 0")]
    [InlineData(1u, new ulong[] { 20 }, "each with two other_hashes")]
    [InlineData(1u, new ulong[] { 9, 29 }, "must ascend")]
    [InlineData(1u, new ulong[] { 29, 20 }, "must ascend")]
    public void A_request_with_malformed_other_partitions_is_rejected(uint pageLimit, ulong[] hashes, string message)
    {
        var request = QueryRequests.For(new() { Kind = "invoice" }, pageLimit, partition: 0, new() { LastHash = 9 });
        request.OtherPartitions.Add(1);
        request.OtherHashes.AddRange(hashes);

        Assert.Contains(message, QueryRequests.CheckOthers(request)!.Message);
    }

    static async Task AssertOrderAsync(GrainCluster cluster, int count)
    {
        var (invoices, all) = (cluster.Client().Query<Invoice>("invoice"), Enumerable.Range(0, count).Select(Invoice.Of).ToList());
        var byTotal = all.OrderBy(invoice => invoice.Total).Select(invoice => invoice.Number).ToList();
        Assert.Equal(Enumerable.Range(0, count), await NumbersAsync(invoices));
        Assert.Equal(byTotal, await NumbersAsync(invoices.OrderBy(invoice => invoice.Total)));
        Assert.Equal(Enumerable.Reverse(byTotal), await NumbersAsync(invoices.OrderByDescending(invoice => invoice.Total)));
    }

    static async Task<List<int>> NumbersAsync(GrainQuery<Invoice> query)
    {
        var (numbers, after) = (new List<int>(), (string?)null);
        do
        {
            (var items, after, _) = await query.ToPageAsync(5, after);
            numbers.AddRange(items.Select(item => item.State.Number));
        }
        while (after is not null);
        return numbers;
    }

    static async Task PutAsync(GrainCluster cluster, int count, int textLength = 1)
    {
        foreach (var invoice in Enumerable.Range(0, count).Select(Invoice.Of))
            await cluster.Client().Invoice(Invoice.IdOf(invoice.Number)).Put(invoice with { Labels = new() { ["text"] = new('x', textLength) } });
    }

    static GrainSimulationOptions Observing(Action<GrainQueryRequest, GrainQueryReply> observe) => Healthy with
    {
        Tamper = (request, response) =>
        {
            if (request.GrainQueryRequest is { } query && response.GrainQueryReply is { } reply) observe(query, reply);
        },
    };

    static void Run(GrainSimulationOptions options, Func<GrainCluster, Task> scenario) =>
        GrainSimulation.Check(new GrainKinds().Add<InvoiceGrain>("invoice"), scenario, seeds: 1, options);
}
