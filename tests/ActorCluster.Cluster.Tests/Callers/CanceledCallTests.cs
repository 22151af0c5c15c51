using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Hosting;
using ActorCluster.Cluster.Tests.Observers;
using ActorCluster.Protocol;
using ActorCluster.Tables.Typed;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Callers;

/// <summary>What a call throws when its caller cancels it.</summary>
public sealed class CanceledCallTests(CanceledCallTests.Application application) : IClassFixture<CanceledCallTests.Application>
{
    static readonly ActorClusterClientOptions Original = Bulletins.Patient with { OriginalExceptions = true };
    static readonly TableShape<Row> Shape = new(row => row.Id);
    static readonly KeyedTopic Keyed = new("canceled") { Shards = 2 };

    static readonly Dictionary<string, Func<Apis, CancellationToken, Task>> Operations = new()
    {
        ["grain"] = (apis, ct) => apis.Grains.Gate("g").Pass(ct),
        ["query"] = (apis, ct) => apis.Grains.ListGrains("jar").CountAsync(ct),
        ["transaction"] = (apis, ct) => apis.Grains.RunTransactionAsync(() => apis.Grains.Jar("t").Fill(1), ct),
        ["publish"] = (apis, ct) => apis.Grains.PublishAsync("canceled", new Row("a"), ct),
        ["keyed publish"] = (apis, ct) => apis.Grains.PublishAsync(Keyed, [new("a", new Row("a")), new("b", new Row("b"))], ct),
        ["key write"] = (apis, ct) => apis.Keys.WriteAsync(new KeyWrite("k", new byte[1]), ct),
        ["key condition"] = (apis, ct) => apis.Keys.CompareAndSetAsync("k", null, new byte[1], ct),
        ["key list"] = (apis, ct) => apis.Keys.ListAsync(new KeyQuery(), ct),
        ["key read"] = (apis, ct) => apis.Keys is KvClient client ? client.GetAsync("k", ct) : apis.Keys.ExtendAsync("k", null, ct),
        ["key watch"] = (apis, ct) => apis.Keys.Watch("k").FirstAsync(ct).AsTask(),
        ["lock"] = (apis, ct) => apis.Keys.LockAsync("lock", TimeSpan.FromMinutes(1), ct: ct),
        ["lease"] = (apis, ct) => apis.Keys.Leases.GrantAsync(TimeSpan.FromMinutes(1), ct: ct),
        ["table creation"] = (apis, ct) => apis.Tables.CreateAsync("rows", Shape, ct),
        ["table with a shape"] = (apis, ct) => apis.Tables.Of("rows", Shape).PutAsync(new Row("a"), ct: ct),
        ["table list"] = (apis, ct) => apis.Tables.ListAsync(ct).ToListAsync(CancellationToken.None).AsTask(),
        ["item write"] = (apis, ct) => apis.Tables.Of<Row>("rows").PutAsync(new Row("a"), ct: ct),
        ["item read"] = (apis, ct) => apis.Tables.Of<Row>("rows")["a"].GetAsync(ct),
        ["item scan"] = (apis, ct) => apis.Tables.Of<Row>("rows").ScanPartAsync(new TableReadOptions(), ct: ct),
        ["item transaction"] = (apis, ct) => new TableTransaction().Put(apis.Tables.Of<Row>("rows"), new Row("a")).CommitAsync(ct: ct),
    };

    public static TheoryData<string> Names => [.. Operations.Keys];

    ClusterNode Node => application.Host.Node;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_that_are_canceled_at_once_report_no_loss_of_quorum(bool hasOriginalExceptions)
    {
        await using var client = await ActorClusterClient.ConnectAsync(
            [Node.System.Address], Original with { OriginalExceptions = hasOriginalExceptions });
        await client.Jar("first").Fill(1);
        for (var round = 0; round < 5; round++)
        {
            using var cancellation = new CancellationTokenSource();
            var calls = Enumerable.Range(0, 500).Select(i => client.Gate($"c{i % 50}").Pass(cancellation.Token)).ToList();
            cancellation.Cancel();
            foreach (var call in calls)
            {
                var error = await Record.ExceptionAsync(() => call);
                Assert.Equal(hasOriginalExceptions, error is OperationCanceledException);
                Assert.Equal(ErrorCode.DeadlineExceeded, RequestFailedException.Find(error)?.Error);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Every_API_of_a_client_and_a_node_throws_the_cancellation(string operation)
    {
        var (client, canceled) = (application.Client, new CancellationToken(canceled: true));
        var tables = application.Host.Host.Services.GetRequiredService<TableClient>();
        foreach (var apis in new Apis[] { new(client, client.Kv, client.Tables), new(application.Host.Grains, Node.Kv, tables) })
        {
            var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Operations[operation](apis, canceled));
            Assert.Equal(canceled, error.CancellationToken);
        }
    }

    [Fact]
    public async Task A_transaction_that_is_canceled_during_a_call_throws_the_cancellation()
    {
        using var cancellation = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => application.Client.RunTransactionAsync(
            async () =>
            {
                await application.Client.Jar("during").Fill(1);
                var blocked = application.Client.Gate("during").Pass();
                await cancellation.CancelAsync();
                return await blocked;
            },
            cancellation.Token));
    }

    [Fact]
    public async Task A_call_that_is_canceled_during_an_outage_throws_the_cancellation_with_its_cause()
    {
        var app = await TestApplication.Of(_ => { }).StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([app.Node.System.Address], Original);
        await app.DisposeAsync();
        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));

        var calls = Operations.Values.Select(operation => operation(new(client, client.Kv, client.Tables), cancellation.Token)).ToList();

        foreach (var call in calls) await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal(OutcomeKind.NotExecuted, RequestFailedException.Find(await Record.ExceptionAsync(() => calls[0]))?.Outcome);
    }

    [Fact]
    public async Task Without_the_option_keys_and_tables_throw_the_failure()
    {
        await using var client = await ActorClusterClient.ConnectAsync([Node.System.Address], Bulletins.Patient);
        foreach (var operation in new[] { "key write", "item write", "transaction", "query" })
        {
            await Operations[operation](new(client, client.Kv, client.Tables), CancellationToken.None);
            var error = await Assert.ThrowsAnyAsync<RequestFailedException>(
                () => Operations[operation](new(client, client.Kv, client.Tables), new CancellationToken(canceled: true)));
            Assert.Equal((operation, ErrorCode.DeadlineExceeded), (operation, error.Error));
        }
    }

    [Fact]
    public async Task The_HTTP_and_gRPC_APIs_still_get_the_failure_at_their_deadline()
    {
        var tables = new ActorCluster.Hosting.NodeOperations(Node).Tables!;
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => tables.KeyOfAsync("unknown", new CancellationToken(canceled: true)));
    }

    public sealed record Row(string Id);

    sealed record Apis(IGrainCaller Grains, KeyOperations Keys, TableClient Tables);

    public sealed class Application : IAsyncLifetime
    {
        readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TestApplication Host { get; private set; } = null!;

        public ActorClusterClient Client { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Host = await TestApplication.Of(
                services => services.AddSingleton(_opened).AddGrain<GateGrain>().AddGrain<SimpleJar>(),
                node => node.OriginalExceptions = true).StartAsync();
            Client = await ActorClusterClient.ConnectAsync([Host.Node.System.Address], Original);
            await Client.Tables.CreateAsync("rows", Shape);
        }

        public async Task DisposeAsync()
        {
            _opened.SetResult();
            await Client.DisposeAsync();
            await Host.DisposeAsync();
        }
    }
}
