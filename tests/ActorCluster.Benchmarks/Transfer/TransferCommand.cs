using System.CommandLine;
using System.Diagnostics;
using System.Security.Cryptography;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Transfer;

/// <summary>The <c>transfer</c> command.</summary>
static class TransferCommand
{
    /// <summary>The maximum time per grain, and the maximum memory, relative to the first size.</summary>
    const double MaxRatio = 2;

    public static Command Make(BenchmarkPlace place)
    {
        var grains = new Option<string>("--grains") { Description = "numbers of grains", DefaultValueFactory = _ => "10000,100000,1000000" };
        var warmUp = new Option<int>("--warm-up-grains") { Description = "grains to transfer first", DefaultValueFactory = _ => 50_000 };
        var shared = new SharedOptions();
        var command = new Command("transfer", "Measures how the time and the memory of an import and an export depend on the number of grains.")
        {
            grains.ListInRange(1, 5_000_000),
            warmUp,
        };
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (conditions, costs) = (Conditions.Of(place.Root), new List<Cost>());
            foreach (var size in OptionChecks.Numbers(parsed.GetValue(grains)!))
            {
                await using var system = new ActorClusterShapes(Path.Combine(directory, $"{size}"));
                await system.StartAsync(ct);
                progress($"{size} grains: {system.Processes}");
                await RoundTripAsync(system, directory, "catalog", parsed.GetValue(warmUp), _ => """{"Products":{}}""", ct);
                costs.AddRange(await RoundTripAsync(system, directory, "tally", size, i => $$"""{"Value":{{i}}}""", ct));
            }

            return
            [
                new Report(
                    [$"{conditions.Text}, {DiskFileSystem.Of(directory)}", "Three nodes, 16 partitions, one client. An import includes its check."],
                    [
                        "Work", "Grains", "Grains/s", "Server bytes allocated/grain", "Time/grain ratio", "Required", "Met",
                        "Client live heap, MiB", "Heap ratio", "Required", "Met",
                    ],
                    [.. costs.GroupBy(cost => cost.Work).SelectMany(work => work.Select(cost => Row(cost, work.First())))]),
            ];
        }, ct));
        return command;
    }

    static async Task<Cost[]> RoundTripAsync(
        ActorClusterShapes system, string directory, string kind, int size, Func<int, string> stateOf, CancellationToken ct)
    {
        var path = Path.Combine(directory, "import.jsonl");
        var lines = Enumerable.Range(0, size).Select(i => $$"""{"kind":"{{kind}}","identity":"{{i:d8}}","stateVersion":0,"state":{{stateOf(i)}}}""");
        await File.WriteAllLinesAsync(path, lines, ct);
        await using var input = File.OpenRead(path);
        await using var output = File.Create(Path.Combine(directory, "export.jsonl"));
        Cost[] costs =
        [
            await MeasureAsync("import", heap => system.Client.Transfer.ImportAsync(kind, input, new() { Progress = heap }, ct)),
            await MeasureAsync("export", heap => system.Client.Transfer.ExportAsync(kind, output, progress: heap, ct: ct)),
        ];
        (input.Position, output.Position) = (0, 0);
        return SHA256.HashData(input).SequenceEqual(SHA256.HashData(output))
            ? costs
            : throw new InvalidOperationException($"the export of {size} grains differs from their import");

        async Task<Cost> MeasureAsync(string work, Func<HeapSampler, Task> run)
        {
            var (heap, before, began) = (new HeapSampler(size), await system.UsageAsync(ct), Stopwatch.GetTimestamp());
            await run(heap);
            var seconds = (Stopwatch.GetElapsedTime(began) - heap.Paused).TotalSeconds;
            return new Cost(work, size, size / seconds, (await system.UsageAsync(ct) - before).AllocatedBytes / size, heap.PeakBytes);
        }
    }

    static string[] Row(Cost cost, Cost first) =>
    [
        cost.Work, Cells.Number(cost.Grains), Cells.Number(cost.PerSecond), Cells.Number(cost.ServerBytes),
        .. Cells.AtMost(first.PerSecond / cost.PerSecond, cost == first ? null : MaxRatio),
        Cells.Number(cost.HeapBytes / (1 << 20)), .. Cells.AtMost(cost.HeapBytes / first.HeapBytes, cost == first ? null : MaxRatio),
    ];

    sealed record Cost(string Work, int Grains, double PerSecond, double ServerBytes, double HeapBytes);

    /// <summary>Measures the whole live heap of this process after each tenth of a pass.</summary>
    sealed class HeapSampler(int grains) : IProgress<long>, IProgress<GrainImportProgress>
    {
        long _tenth = -1;

        public long PeakBytes { get; private set; }

        public TimeSpan Paused { get; private set; }

        public void Report(GrainImportProgress value) => Report(value.Grains);

        public void Report(long value)
        {
            if (value == 0 || 10 * value / grains == _tenth) return;
            var began = Stopwatch.GetTimestamp();
            (_tenth, PeakBytes) = (10 * value / grains, Math.Max(PeakBytes, GC.GetTotalMemory(forceFullCollection: true)));
            Paused += Stopwatch.GetElapsedTime(began);
        }
    }
}
