using System.Globalization;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Checkouts;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Tests guarantee G12 on real processes, with a checkout whose events carry times and new IDs. CHECKOUTS selects the long form, and sets its
/// least number of checkouts.
/// </summary>
[Collection(nameof(TestNetwork))]
public sealed class CheckoutTests(ITestOutputHelper output)
{
    const int Members = SplitCluster.StorageNodes;
    const int ApplicationNodes = 2;
    const string QuietLogs = "--Logging:LogLevel:Default=Warning";

    static readonly string Program = typeof(CartGrain).Assembly.Location;
    static readonly string[] Options = ["--snapshot-entries", "5000", "--shutdown-timeout", "25s", "--leader-balance-after", "2s"];

    static readonly int? Checkouts =
        Environment.GetEnvironmentVariable("CHECKOUTS") is { } count ? int.Parse(count, CultureInfo.InvariantCulture) : null;

    [Fact]
    public async Task G12_A_checkout_takes_effect_once_on_embedded_nodes()
    {
        // An election that only a busy machine causes would make handlers run again during a graceful restart.
        string[] options = [.. SplitCluster.Timeouts, .. Options, QuietLogs];
        using var network = TestNetwork.TryCreate(Members);
        using var cluster = await new ProcessClusterBuilder(Partitions: 6, options) { Network = network, Program = Program }.StartAsync();
        await using var client = await cluster.ConnectAsync();
        await new CheckoutScenario(client, cluster.Nodes, network, output).RunAsync(Checkouts);
    }

    [Fact]
    public async Task G12_A_checkout_takes_effect_once_on_application_nodes()
    {
        using var network = TestNetwork.TryCreate(Members + ApplicationNodes);
        await using var cluster = await SplitCluster.StartAsync(Program, network, Options);
        cluster.Arguments = _ => [QuietLogs];
        NodeProcess[] applications = [.. Enumerable.Range(Members, ApplicationNodes).Select(host => cluster.Add(host))];
        await cluster.AttachedAsync(applications);
        await new CheckoutScenario(cluster.Client, [.. cluster.Storage, .. applications], network, output).RunAsync(Checkouts);
    }
}
