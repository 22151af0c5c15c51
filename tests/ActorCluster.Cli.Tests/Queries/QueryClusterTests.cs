using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Testing.Invoices;
using Google.Protobuf;

namespace ActorCluster.Cli.Tests.Queries;

/// <summary>Queries on real nodes whose partitions, indexes and code change.</summary>
public sealed class QueryClusterTests
{
    static readonly ManualResetEventSlim BuildMayProceed = new();

    [Fact]
    public async Task A_scan_is_bounded_and_its_tokens_survive_a_split_and_a_merge()
    {
        const int Count = 150;
        await using var cluster = await StartAsync(1, options => options.GrainsOn = StatePlace.Disk);
        await using var client = await cluster.ConnectAsync();
        for (var i = 0; i < Count; i++) await client.Invoice(Invoice.IdOf(i)).Put(new() { Number = i, Labels = { ["text"] = new('x', 80_000) } });
        var scan = client.ListGrains("invoice").Where("number >= 135").AllowScan();
        var most = client.ListGrains("invoice").Where("number >= 10").AllowScan();
        var (page, part) = (await scan.ToPageAsync(), await most.CountPageAsync());
        Assert.Empty(page.Items);
        Assert.InRange(page.Examined, 1, Count - 1);
        Assert.NotNull(part.Next);

        var noChange = await Record.ExceptionAsync(() => client.Admin.ChangePartitionAsync(new() { MergeNext = false }));
        Assert.Contains("merge_next is false", noChange?.Message, StringComparison.Ordinal);
        foreach (var (change, partitions) in new (ChangePartition, int)[] { (new() { SplitAt = 0 }, 2), (new() { MergeNext = true }, 1) })
        {
            // A change is rejected until the previous one has settled.
            await UntilAsync(async () => await Record.ExceptionAsync(() => client.Admin.ChangePartitionAsync(change)) is null);
            await UntilAsync(async () => (await scan.GetIndexesAsync())[0].Partitions == partitions);
            Assert.Equal(Enumerable.Range(135, 15).Select(Invoice.IdOf), (await scan.ToPageAsync(after: page.Next)).Items.Select(g => g.Identity));
            Assert.Equal(new GrainCountPage(Count - 10 - part.Count, null), await most.CountPageAsync(part.Next));
        }
    }

    [Fact]
    public async Task An_index_that_is_being_built_shows_its_progress_and_never_gives_partial_results()
    {
        // The upper partition builds its index immediately. The lower one has too many grains to index during a query.
        await using var cluster = await StartAsync(2);
        var numbers = Enumerable.Range(1, 3_000).Where(number => number < 20 || IsInLowerHalf(number)).ToList();
        foreach (var batch in numbers.Chunk(100)) await PutAsync(cluster.Nodes[0], batch);
        var grains = await RestartAsync(cluster, kinds => kinds.Add<RankedGrain>("invoice"));
        var query = grains.ListGrains("invoice").Where("rank > 0");
        try
        {
            await UntilAsync(async () => (await ProgressAsync()).ReadyPartitions == 1);
            Assert.Equal(new GrainIndexProgress("Rank", GrainIndexPhase.Building, 2, 1, 0, numbers.Count(IsInLowerHalf)), await ProgressAsync());
            Assert.Contains("still being built", (await Assert.ThrowsAnyAsync<RequestFailedException>(() => query.ToPageAsync())).Message);
            Assert.Equal(ErrorCode.Conflict, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => query.CountAsync())).Error);
            // Only one partition can use the index on Number and Rank, so both must scan.
            var scanned = await grains.ListGrains("invoice").Where("number < 30").AllowScan().Select(grain => grain.Identity).ToListAsync();
            Assert.Equal(numbers.Where(number => number < 30).Select(Invoice.IdOf), scanned);
        }
        finally
        {
            BuildMayProceed.Set();
        }

        await UntilAsync(async () => (await ProgressAsync()).Phase == GrainIndexPhase.Ready);
        Assert.Equal(numbers.Count, await query.CountAsync());
        // The few results of the upper partition must wait until the lower one has reached them.
        var descending = await query.OrderBy("rank").Descending().Select(grain => grain.Identity).ToListAsync();
        Assert.Equal(numbers.OrderDescending().Select(Invoice.IdOf), descending);

        async Task<GrainIndexProgress> ProgressAsync() => (await query.GetIndexesAsync()).Single(index => index.Name == "Rank");
    }

    [Fact]
    public async Task Queries_migrate_states_activate_nothing_and_report_unreadable_grains()
    {
        await using var cluster = await StartAsync(2);
        await PutAsync(cluster.Nodes[0], [1, 2]);
        var created = 0;
        var options = new GrainKindOptions
        {
            StateVersion = 1,
            Migrate = (_, state) => ByteString.CopyFromUtf8(state.Span.IndexOf("anna"u8) >= 0 ? """{"Number":7}""" : "["),
        };
        var grains = await RestartAsync(cluster, kinds => kinds.Add("invoice", Create, options));
        created = 0;

        var sevens = grains.Query<Invoice>("invoice").Where(invoice => invoice.Number == 7).AllowScan();
        Assert.Equal(7, (await sevens.WithPrefix("i00001").SingleAsync()).State.Number);
        Assert.Contains("invoice/i00002", (await Assert.ThrowsAnyAsync<RequestFailedException>(() => sevens.CountAsync())).Message);
        Assert.Equal([true, false], await grains.ListGrains("invoice").WithState().Select(grain => grain.StateError is null).ToListAsync());
        Assert.Equal(0, created);

        InvoiceGrain Create()
        {
            Interlocked.Increment(ref created);
            return new();
        }
    }

    [Fact]
    public async Task A_replica_without_the_kind_lists_its_grains_and_filters_them_on_a_node_that_has_it()
    {
        await using var cluster = await StartAsync(1, options => options.ReplicationFactor = 1);
        await PutAsync(cluster.Nodes[0], [1, 2]);
        var grains = await RestartAsync(cluster, _ => { });
        Assert.Contains("anna", (await grains.ListGrains("invoice").WithState().FirstAsync()).StateJson);
        var query = grains.Query<Invoice>("invoice").Where(invoice => invoice.Number == 2).AllowScan();
        Assert.Equal(ErrorCode.UnknownKind, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => query.CountAsync())).Error);

        await cluster.StartNodeAsync(1, node => node.Kinds(kinds => kinds.Add<InvoiceGrain>("invoice")));
        await UntilAsync(async () => await Record.ExceptionAsync(() => query.CountAsync()) is null);
        Assert.Equal("i00002", (await query.SingleAsync()).Identity);
    }

    static bool IsInLowerHalf(int number) => StableHash.Of(Invoice.IdOf(number)) <= long.MaxValue;

    /// <summary>The reply to a transaction does not wait until the other partitions have written their grains.</summary>
    [Fact]
    public async Task An_inspection_sees_the_transaction_that_was_acknowledged_before_it()
    {
        await using var cluster = await StartAsync(partitions: 4);
        await using var client = await cluster.ConnectAsync();
        for (var i = 0; i < 30; i++)
        {
            var (identity, invoice) = (Invoice.IdOf(i), Invoice.Of(i));
            await client.RunTransactionAsync(() => Task.WhenAll(client.Invoice("first").Put(invoice), client.Invoice(identity).Put(invoice)));
            Assert.NotEqual(0UL, (await cluster.Nodes[0].Repair.InspectAsync("invoice", identity)).Version);
        }
    }

    static Task<InProcessCluster> StartAsync(int partitions, Action<ActorClusterOptions>? configure = null) =>
        new ClusterBuilder().Partitions(partitions).DefaultShutdown().Kinds(kinds => kinds.Add<InvoiceGrain>("invoice")).Options(configure)
            .StartAsync();

    static Task PutAsync(ClusterNode node, int[] numbers) =>
        Task.WhenAll(numbers.Select(number => node.Grains.Invoice(Invoice.IdOf(number)).Put(Invoice.Of(number))));

    static async Task<IGrainCaller> RestartAsync(InProcessCluster cluster, Action<GrainKinds> kinds) =>
        (await cluster.RestartAsync(0, node => node.Kinds(kinds))).Grains;

    [GrainIndex(nameof(Rank)), GrainIndex(nameof(Number), nameof(Rank))]
    sealed class Ranked
    {
        public int Number { get; set; }

        public int Rank => Number == 0 || !IsInLowerHalf(Number) || BuildMayProceed.Wait(Timeout.Infinite) ? Number : 0;
    }

    sealed class RankedGrain : Grain<Ranked>;
}
