using System.Text.Json;
using ActorCluster;
using ActorCluster.Client;

namespace Ingestion;

/// <summary>Ingests readings through kills of the nodes and the broker, a split and a rolling deployment, and then verifies every meter.</summary>
sealed class Scenario(Processes processes)
{
    const int Meters = 20;

    int _rounds;

    CancellationToken Timeout => processes.Timeout;

    public async Task<bool> RunAsync()
    {
        await processes.StartBrokerAsync();
        await using var client = await processes.StartNodesAsync();

        var faults = InjectFaultsAsync(client);
        while (!faults.IsCompleted) await ProduceRoundAsync();
        await faults;

        await UntilAsync(async () => (await ReadAllAsync(client)).All(meter => meter.Readings >= _rounds && meter.Peak >= _rounds));
        await UntilAsync(async () => (await StatusAsync(client)).Subscriptions.All(subscription => subscription.Lag == 0));
        var wrong = (await ReadAllAsync(client)).Where(meter => meter != (_rounds, 0, _rounds)).ToList();
        Console.WriteLine(wrong.Count == 0
            ? $"Both subscribers applied each of {_rounds * Meters} readings exactly once."
            : $"Expected {_rounds} readings in order for each meter, but found {string.Join(", ", wrong)}.");
        return wrong.Count == 0;
    }

    static Task<(int Readings, int OutOfOrder, int Peak)[]> ReadAllAsync(IGrainCaller grains) =>
        Task.WhenAll(Enumerable.Range(0, Meters).Select(async i =>
        {
            var meter = await grains.Meter($"m{i}").Get();
            return (meter.Readings, meter.OutOfOrder, (await grains.Peak($"m{i}").Get()).Readings);
        }));

    async Task InjectFaultsAsync(ActorClusterClient client)
    {
        await RecoveredAsync(client, "The cluster is ingesting");
        foreach (var (index, node) in processes.Nodes.Index())
        {
            await node.KillAsync();
            node.Start();
            await RecoveredAsync(client, $"Killed and restarted node n{index}");
        }

        await processes.Broker.KillAsync();
        processes.Broker.Start();
        await RecoveredAsync(client, "Killed and restarted the broker");

        var shard = await client.Admin.WhereAsync("topic-shard", $"{MeterMessage.Topic.Name}/{MeterMessage.Topic.ShardOf("m0")}", Timeout);
        await client.Admin.ChangePartitionAsync(new() { Partition = shard.Located.Partition, SplitAt = shard.Hash }, Timeout);
        await UntilAsync(async () => (await client.Admin.PartitionsAsync(Timeout)).Partitions_.Count > 4);
        await RecoveredAsync(client, "Split the partition of a shard");

        foreach (var (index, node) in processes.Nodes.Index())
        {
            await node.StopAsync(Timeout);
            node.Start("--Version=2");
            await RecoveredAsync(client, $"Deployed the second subscriber to node n{index}");
        }
    }

    /// <summary>Waits until all nodes respond, and a reading from after the fault has been applied.</summary>
    async Task RecoveredAsync(ActorClusterClient client, string what)
    {
        foreach (var address in processes.Addresses) await UntilAsync(async () => await client.Admin.VitalsAsync(address, Timeout) is not null);
        var produced = Volatile.Read(ref _rounds);
        await UntilAsync(async () => (await client.Meter("m0").Get()).Readings > produced);
        Console.WriteLine($"{what}.");
    }

    /// <summary>Sends one reading of each meter.</summary>
    async Task ProduceRoundAsync()
    {
        var json = JsonSerializer.Serialize(new Reading(_rounds + 1, Watts: _rounds % 100));
        await Task.WhenAll(Enumerable.Range(0, Meters).Select(i => processes.ProduceAsync($"m{i}", json, id: $"{i}-{_rounds}")));
        Interlocked.Increment(ref _rounds);
        await Task.Delay(100, Timeout);
    }

    Task<ActorCluster.Protocol.Grains.TopicStatus> StatusAsync(IGrainCaller grains) =>
        new TopicOperations(grains).GetStatusAsync(MeterMessage.Topic.Name, Timeout);

    Task UntilAsync(Func<Task<bool>> condition) => processes.UntilAsync(condition);
}
