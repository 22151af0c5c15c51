using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Benchmarks.Topics;
using ActorCluster.Benchmarks.Transactions;
using ActorCluster.Benchmarks.VirtualActors.Orleans;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Compares the features of one running cluster with a peer or a baseline. A peer runs only during its own comparison.</summary>
sealed class FeaturesBenchmark(ActorClusterShapes nodes, string directory, Schedule schedule, Action<string> progress, CancellationToken ct)
{
    const int SmallBytes = 100;
    const int LargeBytes = 16_000;

    static readonly Shape[] Catalogs = Array.ConvertAll(
        ["read-small-x16", "read-large-x16", "lookup-small-x16", "lookup-large-x16", "collection-small-x16", "collection-x16"], Shape.Named);

    public async Task<Report[]> CompareWithOrleansAsync()
    {
        await using var silos = new OrleansShapes(Path.Combine(directory, "orleans"), customers: null);
        await silos.StartAsync(ct);
        progress($"{silos.Name}: {silos.Processes}");
        var ours = new TransferLoad((from, to) => nodes.Client.Payer(from).PayAll(to), account => nodes.Client.Payer(account).Add(0));
        var theirs = new TransferLoad((from, to) => Payer(from).PayAll(to), account => Payer(account).Add(0));
        return await MeasureAsync(
            silos.Name, silos.UsageAsync, await LoadsAsync(nodes, ours), await LoadsAsync(silos, theirs),
            [.. Catalogs.Select(shape => $"{shape.Name}: {shape.Text}."), "transaction-N: Change N grains, without conflicts."]);

        IOrleansPayer Payer(string account) => silos.Grains.GetGrain<IOrleansPayer>(account);

        async Task<CallLoad[]> LoadsAsync(IShapeSystem system, TransferLoad transfers) =>
            [.. await ShapeLoad.PrepareAsync(system, Catalogs, ct), transfers.Create(grains: 2, ct), transfers.Create(grains: 20, ct)];
    }

    public async Task<Report[]> CompareWithDirectCallsAsync()
    {
        using var echoes = new EchoLoads(nodes, ct);
        var (many, few) = (new TopicLoads(nodes.Client, grains: 1000, ct), new TopicLoads(nodes.Client, grains: 64, ct));
        (CallLoad Ours, Func<string, CallLoad> Direct)[] rows =
        [
            (echoes.Grpc("grpc-small", SmallBytes), name => echoes.Direct(name, SmallBytes)),
            (echoes.Grpc("grpc-large", LargeBytes), name => echoes.Direct(name, LargeBytes)),
            (many.SingleEvents("topic-1"), many.DirectCalls),
            (many.Batches($"topic-{TopicLoads.BatchSize}"), many.DirectCalls),
            (ReminderLoad.Create(nodes.Client, "reminders-1", grains: 1000, perCall: 1, ct), many.DirectCalls),
            (ReminderLoad.Create(nodes.Client, "reminders-100", grains: 64, perCall: 100, ct), few.DirectCalls),
        ];
        return await MeasureAsync(
            "Direct calls", nodes.UsageAsync, [.. rows.Select(row => row.Ours)], [.. rows.Select(row => row.Direct(row.Ours.Name))],
            [
                $"grpc: A [ReadOnly] method returns its argument of {SmallBytes} or {LargeBytes} bytes. The .NET client makes the same call.",
                "topic-N, reminders-N: Each call publishes N events or sets N reminders, which count when their grain has applied them.",
                "Their baseline is a durable call from the .NET client that makes the same change.",
            ]);
    }

    public async Task<Report[]> CompareWithRedisAsync()
    {
        var folder = Path.Combine(directory, "redis");
        using var servers = new PeerServers(folder);
        await using HubClients ours = new(), theirs = new();
        await ours.ConnectAsync(nodes.WebEndpoints, ct);
        await theirs.ConnectAsync(await RedisHubs.StartAsync(servers, folder, ct), ct);
        progress($"Redis: {servers.Processes}");
        return await MeasureAsync(
            "Redis", servers.UsageAsync, Loads(ours), Loads(theirs),
            [$"signalr: A client sends {SmallBytes} or {LargeBytes} bytes through a hub to a group with one client on another server."]);

        CallLoad[] Loads(HubClients clients) => [clients.Load("signalr-small", SmallBytes, ct), clients.Load("signalr-large", LargeBytes, ct)];
    }

    async Task<Report[]> MeasureAsync(string peer, Func<CancellationToken, Task<Usage>> usage, CallLoad[] ours, CallLoad[] theirs, string[] legend)
    {
        var rows = await AlternatingRuns.MeasureAsync(
            [(new CallMeter(nodes.Name, nodes.UsageAsync, schedule, progress), ours), (new CallMeter(peer, usage, schedule, progress), theirs)],
            schedule.Runs,
            ct);
        return [ComparisonTables.Throughput(rows, nodes.Name, peer) with { Preface = legend }, ComparisonTables.Costs(rows)];
    }
}
