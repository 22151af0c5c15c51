using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;
using ActorCluster.Testing.Transactions;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs the Shop and a bank on application nodes, with TLS and tokens. No election may happen, and no replica may move.</summary>
[Collection(nameof(TestNetwork))]
public sealed class ApplicationNodeTests(ITestOutputHelper output)
{
    public const string Variable = "APPLICATION_NODES";

    [Fact]
    public Task The_shop_stays_exact_through_a_kill_and_a_scale_in_to_zero() => RunShopAsync(network: null, scenario => scenario.RunShortAsync());

    [Fact]
    public Task The_bank_stays_exact_through_a_kill_and_a_scale_in_to_zero() => RunBankAsync(network: null, scenario => scenario.RunShortAsync());

    [Fact]
    public async Task An_application_node_serves_its_metrics_while_a_storage_node_does_not_respond()
    {
        await using var cluster = await SplitCluster.StartAsync(typeof(PurseGrain).Assembly.Location);
        var application = cluster.Add();
        await cluster.AttachedAsync([application]);

        cluster.Storage[0].Pause();
        var scrape = application.Http.MetricsAsync();
        await Task.WhenAny(scrape);
        cluster.Storage[0].Resume();

        Assert.Contains("actorcluster_", await scrape, StringComparison.Ordinal);
    }

    [LongFact(Variable)]
    public async Task The_shop_stays_exact_while_eight_nodes_scale_fail_and_roll()
    {
        using var network = CreateNetwork();
        await RunShopAsync(network, scenario => scenario.RunFullAsync());
    }

    [LongFact(Variable)]
    public async Task The_bank_stays_exact_while_eight_nodes_scale_fail_and_roll()
    {
        using var network = CreateNetwork();
        await RunBankAsync(network, scenario => scenario.RunFullAsync());
    }

    static TestNetwork? CreateNetwork() => TestNetwork.TryCreate(SplitCluster.StorageNodes + ApplicationScenario.MostNodes);

    async Task RunShopAsync(TestNetwork? network, Func<ApplicationScenario, Task> run)
    {
        var shop = Example.Dll("Shop");
        await using var payments = await PaymentService.StartAsync(network?.OwnAddress ?? "127.0.0.1");
        await using var cluster = await SplitCluster.StartAsync(shop, network);
        cluster.HealthPath = "/cluster/health";
        cluster.Arguments = node => [$"--contentRoot={Path.GetDirectoryName(shop)}", $"--Urls=http://{node.Address}", $"--Payments={payments.Url}"];
        using var load = new ShopLoad(cluster.Client, payments);
        await run(new ApplicationScenario(cluster, network, load, output));
    }

    async Task RunBankAsync(TestNetwork? network, Func<ApplicationScenario, Task> run)
    {
        await using var cluster = await SplitCluster.StartAsync(typeof(PurseGrain).Assembly.Location, network);
        await run(new ApplicationScenario(cluster, network, new BankLoad(cluster.Client), output));
    }
}
