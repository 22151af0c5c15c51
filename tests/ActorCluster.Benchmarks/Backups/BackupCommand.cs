using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;

namespace ActorCluster.Benchmarks.Backups;

/// <summary>The <c>backup</c> command.</summary>
static class BackupCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        var runs = new Option<int>("--runs") { Description = "runs of 10 seconds per load and cluster; 0: none", DefaultValueFactory = _ => 5 };
        var grains = new Option<string>("--grains") { Description = "ascending numbers of grains", DefaultValueFactory = _ => "20000,200000" };
        var shared = new SharedOptions();
        var command = new Command("backup", "Measures what a continuous backup costs writes, and how its work depends on the amount of data.")
        {
            runs, grains.ListInRange(ArchiveScaling.ChangedGrains, 2_000_000),
        };
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var conditions = $"{Conditions.Of(place.Root).Text}, {DiskFileSystem.Of(directory)}";
            var reports = new List<Report>();
            if (parsed.GetValue(runs) > 0)
                reports.AddRange(await WriteOverhead.MeasureAsync(place, directory, parsed.GetValue(runs), conditions, progress, ct));
            reports.Add(await ArchiveScaling.MeasureAsync(directory, OptionChecks.Numbers(parsed.GetValue(grains)!), conditions, ct));
            return reports;
        }, ct));
        return command;
    }

    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return sorted[sorted.Length / 2];
    }
}
