using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Load;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Backups;

/// <summary>Compares the writes of two clusters in alternating runs. Only one has a continuous backup.</summary>
static class WriteOverhead
{
    const int Connections = 128;
    const int Keys = 20_000;

    /// <summary>The length of a run, which is the default interval of the backup.</summary>
    static readonly TimeSpan Interval = new ActorClusterOptions().BackupInterval;

    public static async Task<Report[]> MeasureAsync(
        BenchmarkPlace place, string directory, int runs, string conditions, Action<string> progress, CancellationToken ct)
    {
        var ports = ServerProcess.FreeEndpoints(12);
        using var plain = Cluster("plain", ..6, []);
        var folder = Directory.CreateDirectory(Path.Combine(directory, "archive")).FullName;
        using var archived = Cluster("archived", 6.., ["--backup-to", folder]);
        await Task.WhenAll(plain.StartAsync(ct), archived.StartAsync(ct));
        await using var client = await ActorClusterClient.ConnectAsync(archived.Addresses, ct: ct);
        var workload = new Workload(Keys);
        (string Name, byte[][] Requests)[] loads =
        [
            ("Key writes", [.. workload.Keys.Zip(workload.Values, plain.Put)]),
            ("Grain writes", [.. workload.Keys.Select(AddTo)]),
        ];

        var (rows, verification) = (new List<string[]>(), new List<string[]>());
        foreach (var (name, requests) in loads)
        {
            foreach (var system in new[] { plain, archived, plain, archived }) await RunAsync(system, requests, ct);
            var pairs = new List<(LoadResult Without, LoadResult With)>();
            var cpu = TimeSpan.Zero;
            while (pairs.Count < runs)
            {
                // A run includes one whole point, by which the load has changed every key.
                while (await AgeMsAsync(client, ct) is < 3_000 or > 4_000) await Task.Delay(100, ct);
                var cpuBefore = CpuOf(archived);
                var with = await RunAsync(archived, requests, ct);
                cpu += CpuOf(archived) - cpuBefore;
                if (await AgeMsAsync(client, ct) > Interval.TotalMilliseconds) progress("the point was not completed within the run");
                // The point with the remaining changes must not slow the baseline.
                while (await AgeMsAsync(client, ct) > 2_500) await Task.Delay(100, ct);
                pairs.Add((await RunAsync(plain, requests, ct), with));
                progress($"{name}: {Cells.Number(pairs[^1].Without.PerSecond)}/s without and {Cells.Number(with.PerSecond)}/s with the backup");
            }

            rows.Add(Row(name, pairs));
            verification.Add(await VerificationCost.MeasureAsync(name, folder, cpu / runs, Interval, ct));
        }

        var overhead = new Report(
            [conditions, $"Three nodes, 16 partitions, {Connections} HTTP connections, {Keys} keys or grains. Medians of {runs} alternating runs."],
            ["Load", "Writes/s without", "Writes/s with", "Ratio", "Required", "Met", "p99 without, ms", "p99 with, ms"],
            [.. rows]);
        return [overhead, new Report([conditions, "Verification's share of the nodes' CPU time."], VerificationCost.Columns, [.. verification])];

        ActorClusterSystem Cluster(string name, Range own, string[] flags) =>
            new(_ => [place.NodeDll, .. flags], ports[own], Directory.CreateDirectory(Path.Combine(directory, name)).FullName, partitions: 16)
            {
                AcceptsWarnings = true,
            };
    }

    static TimeSpan CpuOf(ActorClusterSystem system) => TimeSpan.FromTicks(system.Servers.Sum(server => server.ProcessorTime().Ticks));

    static byte[] AddTo(string counter) => Workload.Http("POST", $"/v1/grains/counter/{counter}/CounterAdd", "application/json", "{\"amount\":1}"u8);

    static async Task<ulong> AgeMsAsync(ActorClusterClient client, CancellationToken ct)
    {
        var status = (await client.Admin.MembersAsync(ct)).Backup;
        return status.AgeMs < 3 * Interval.TotalMilliseconds ? status.AgeMs : throw new InvalidOperationException($"the backup is behind: {status}");
    }

    static async Task<LoadResult> RunAsync(ActorClusterSystem system, byte[][] requests, CancellationToken ct)
    {
        var result = await LoadRun.RunAsync(system.Endpoints, requests, Connections, TimeSpan.Zero, Interval, ct);
        return result.Errors == 0 ? result : throw new InvalidOperationException($"{result.Errors} writes failed");
    }

    static string[] Row(string name, List<(LoadResult Without, LoadResult With)> pairs) =>
    [
        name,
        Cells.Number(BackupCommand.Median(pairs.Select(pair => pair.Without.PerSecond))),
        Cells.Number(BackupCommand.Median(pairs.Select(pair => pair.With.PerSecond))),
        .. Cells.AtLeast(BackupCommand.Median(pairs.Select(pair => pair.With.PerSecond / pair.Without.PerSecond)), 0.9),
        Cells.Number(BackupCommand.Median(pairs.Select(pair => pair.Without.P99Ms))),
        Cells.Number(BackupCommand.Median(pairs.Select(pair => pair.With.P99Ms))),
    ];
}
