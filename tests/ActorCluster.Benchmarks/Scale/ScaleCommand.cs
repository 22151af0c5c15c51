using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Protocol;

namespace ActorCluster.Benchmarks.Scale;

/// <summary>The <c>scale</c> command.</summary>
static class ScaleCommand
{
    const int RareReadsPerSecond = 300;

    public static Command Make(BenchmarkPlace place)
    {
        var partitions = new Option<string>("--partitions")
        {
            Description = "partition counts, each measured with the first node count",
            DefaultValueFactory = _ => "16,128,1024",
        };
        var nodes = new Option<string>("--nodes")
        {
            Description = "node counts, each measured with the first partition count; the warm-up applies per three nodes",
            DefaultValueFactory = _ => "3,9",
        };
        var cores = new Option<int>("--node-cores") { Description = "cores of a node in the estimate", DefaultValueFactory = _ => 8 };
        var gigabytes = new Option<int>("--node-gigabytes") { Description = "GB of data per node in the estimate", DefaultValueFactory = _ => 100 };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("scale", "Measures the cost of a grain call in larger clusters, and estimates the nodes that a load needs.")
        {
            partitions.ListInRange(1, 1024),
            nodes.ListInRange(3, 15),
            cores.InRange(1, 1024),
            gigabytes.InRange(1, 100_000),
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (conditions, schedule) = (Conditions.Of(place.Root), timing.Read(parsed));
            var (nodeCounts, partitionCounts) = (OptionChecks.Numbers(parsed.GetValue(nodes)!), OptionChecks.Numbers(parsed.GetValue(partitions)!));
            (int Nodes, int Partitions)[] clusters =
                [.. nodeCounts.Select(count => (count, partitionCounts[0])), .. partitionCounts[1..].Select(count => (nodeCounts[0], count))];
            var results = new List<ScaleResult>();
            List<string> preface = [$"{conditions.Text}, {DiskFileSystem.Of(directory)}", $"Per call; {schedule.Text} per three nodes"];
            foreach (var cluster in clusters)
            {
                try
                {
                    results.Add(await MeasureAsync(directory, cluster.Nodes, cluster.Partitions, schedule, progress, ct));
                }
                catch (Exception e) when (results.Count > 0 && e is TimeoutException or RequestFailedException)
                {
                    // A large cluster can overload one machine. The report states that, and keeps the other measurements.
                    preface.Add($"{cluster.Nodes} nodes with {cluster.Partitions} partitions could not be measured: {e.Message}");
                    progress(preface[^1]);
                }
            }

            return
            [
                new Report(
                    [.. preface, "Each three nodes have 256 callers. The CPU time excludes that of the idle nodes."],
                    ["Nodes", "Partitions", "Write, µs", "Ratio", "Read, µs", "Ratio", "Writes/s", "Reads/s", "Idle node, ms/s"],
                    [.. results.Select(result => Times(result, results[0]))]),
                new Report(
                    [$"Bytes per call on all servers. Rare reads arrive at {RareReadsPerSecond} per second. Only awake replicas have ticks."],
                    [
                        "Nodes", "Partitions", "Write allocates", "Write logs", "Read allocates", "Read sends", "Ratio", "Rare read sends", "Ratio",
                        "Awake after reads",
                    ],
                    [.. results.Select(result => Counts(result, results[0]))]),
                new CapacityModel(results, parsed.GetValue(cores), parsed.GetValue(gigabytes)).Report(),
            ];
        }, ct));
        return command;
    }

    static async Task<ScaleResult> MeasureAsync(
        string directory, int nodes, int partitions, Schedule schedule, Action<string> progress, CancellationToken ct)
    {
        var name = $"{nodes} nodes, {partitions} partitions";
        await using var system = new ActorClusterShapes(Path.Combine(directory, $"{nodes}-{partitions}"), nodes, partitions);
        await system.StartAsync(ct);
        progress($"{name}: {system.Processes}");

        // Each process compiles its own code on the shared cores, so more nodes need a longer warm-up to reach the same state.
        var meter = new CallMeter(name, system.UsageAsync, schedule with { WarmUp = schedule.WarmUp * nodes / 3 }, progress);
        var (write, read) = (Shape.Named("write-256"), Shape.Named("read"));
        Shape[] shapes =
        [
            write with { Callers = write.Callers * nodes / 3 },
            read with { Callers = read.Callers * nodes / 3 },
            read with { Name = "rare-read", Rate = RareReadsPerSecond },
        ];
        var loads = await ShapeLoad.PrepareAsync(system, shapes, ct);
        await meter.WarmUpAsync([loads[0], loads[1]], ct);
        var writes = await MedianAsync(loads[0]);

        // The reads follow the idle time, so they are measured on groups without writes.
        var idleCpu = await meter.IdleCpuAsync(system.Servers, ct);
        var reads = await MedianAsync(loads[1]);
        var rareReads = await MedianAsync(loads[2]);
        var awake = await system.AwakeReplicasAsync(ct);
        await loads[0].VerifyAsync();
        progress($"{name}: the nodes lead {string.Join(", ", await system.LeaderCountsAsync(ct))} partitions");
        return new ScaleResult(nodes, partitions, writes, reads, rareReads, idleCpu, awake);

        async Task<CallCost> MedianAsync(CallLoad load)
        {
            var runs = new List<CallCost>();
            for (var run = 1; run <= schedule.Runs; run++) runs.Add(await meter.RunAsync(load, run, ct));
            return CallCost.Median(runs);
        }
    }

    static string[] Times(ScaleResult result, ScaleResult first) =>
    [
        Cells.Number(result.Nodes), Cells.Number(result.Partitions),
        Cells.Number(result.WriteMicros), Cells.Ratio(result.WriteMicros / first.WriteMicros),
        Cells.Number(result.ReadMicros), Cells.Ratio(result.ReadMicros / first.ReadMicros),
        Cells.Number(result.Write.PerSecond), Cells.Number(result.Read.PerSecond), Cells.Number(result.IdleCpuMs),
    ];

    static string[] Counts(ScaleResult result, ScaleResult first) =>
    [
        Cells.Number(result.Nodes), Cells.Number(result.Partitions),
        Cells.Number(result.Write.Servers.AllocatedBytes), Cells.Number(result.Write.Servers.LogBytes),
        Cells.Number(result.Read.Servers.AllocatedBytes),
        Cells.Number(result.Read.Servers.SentBytes), Cells.Ratio(result.Read.Servers.SentBytes / first.Read.Servers.SentBytes),
        Cells.Number(result.RareRead.Servers.SentBytes), Cells.Ratio(result.RareRead.Servers.SentBytes / first.RareRead.Servers.SentBytes),
        Cells.Number(result.AwakeReplicas),
    ];
}
