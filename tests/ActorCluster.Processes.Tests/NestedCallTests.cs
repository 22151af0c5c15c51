using System.Collections.Concurrent;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Admin;
using ActorCluster.Testing.Sales;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Tests guarantee G12 on real processes. The regular suite runs a similar load on simulated clusters.</summary>
public sealed class NestedCallTests(ITestOutputHelper output)
{
    const string Rounds = "DEPLOYMENT_ROUNDS";
    const int Callers = 24;
    const int Accounts = 16;
    const int Partitions = 4;

    readonly ConcurrentQueue<string> _acknowledged = new();
    readonly ConcurrentQueue<string> _failures = new();

    [LongFact(Rounds)]
    public async Task G12_Restarts_kills_splits_and_merges_charge_no_sale_twice()
    {
        var rounds = int.Parse(Environment.GetEnvironmentVariable(Rounds)!, CultureInfo.InvariantCulture);
        using var cluster = await ProcessCluster.StartAsync(
            Partitions, snapshotEntries: 1_000, more: _ => ["--Logging:LogLevel:Default=Error"], program: typeof(SaleGrain).Assembly.Location);
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = TimeSpan.FromSeconds(30) });
        using var stop = new CancellationTokenSource();
        var changes = new PartitionChanges(client, mostPartitions: 3 * Partitions, seed: 1);
        var load = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => SellAsync(client, caller, stop.Token)));
        var changing = changes.GoOnAsync(TimeSpan.FromSeconds(1), stop.Token);
        string logsOfRestarts;
        try
        {
            for (var round = 0; round < rounds; round++)
                await ReplaceAsync(cluster, round, async node => Assert.Equal(0, await cluster.StopAsync(node)));
            logsOfRestarts = cluster.Logs();
            for (var round = 0; round < rounds; round++)
                await ReplaceAsync(cluster, round, node => Task.Run(() => cluster.Kill(node)));
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(load, changing);
        }

        output.WriteLine($"{_acknowledged.Count} acknowledged; {string.Join(", ", changes.Decided)}; failed: {string.Join('\n', _failures)}");
        var ledgers = await Task.WhenAll(Enumerable.Range(0, Accounts).Select(account => client.Ledger($"{account}").Charges()));
        var charges = ledgers.SelectMany(ledger => ledger).CountBy(sale => sale).ToDictionary();
        Assert.DoesNotContain(charges, charge => charge.Value > 1);
        Assert.Empty(_acknowledged.Except(charges.Keys));
        Assert.Contains(ChangePartition.ChangeOneofCase.SplitAt, changes.Decided.Keys);
        Assert.Contains(ChangePartition.ChangeOneofCase.MergeNext, changes.Decided.Keys);
        Assert.False(logsOfRestarts.Contains("fail:", StringComparison.Ordinal), $"Planned changes have logged an error:\n{logsOfRestarts}");
    }

    async Task ReplaceAsync(ProcessCluster cluster, int number, Func<NodeProcess, Task> end)
    {
        var node = cluster.Nodes[number % cluster.Nodes.Count];
        var goal = _acknowledged.Count + (4 * Callers);
        await cluster.EventuallyAsync(() => Task.FromResult(_acknowledged.Count >= goal ? null : $"only {_acknowledged.Count} sales of {goal}"));
        await end(node);
        await cluster.RestartAsync(node);
    }

    async Task SellAsync(ActorClusterClient client, int caller, CancellationToken stop)
    {
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            var (sale, account) = ($"{caller}-{i}", $"{(caller + i) % Accounts}");
            var (kind, otherKind) = i % 2 == 0 ? ("sale", "placed-sale") : ("placed-sale", "sale");
            try
            {
                await (caller % 2 == 0 ? client.Sale(sale, kind).Pay(account) : client.Sale(sale, otherKind).Forward(kind, account));
                _acknowledged.Enqueue(sale);
            }
            catch (ClusterRequestException e)
            {
                _failures.Enqueue(e.Message);
            }
        }
    }
}
