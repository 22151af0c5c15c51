using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.VirtualActors;

namespace ActorCluster.Benchmarks.Mirrors;

/// <summary>The <c>mirror</c> command.</summary>
static class MirrorCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        var grains = new Option<string>("--grains") { Description = "ascending numbers of grains", DefaultValueFactory = _ => "100000,1000000" };
        var seconds = new Option<int>("--seconds") { Description = "seconds of the customers mix; 0: none", DefaultValueFactory = _ => 120 };
        var interval = new Option<int>("--interval") { Description = "BackupInterval for that mix, in seconds", DefaultValueFactory = _ => 10 };
        var shared = new SharedOptions();
        var command = new Command("mirror", "Measures the first load of a SQL mirror next to a bare COPY, the cost of changes, and its lag.")
        {
            grains.ListInRange(MirrorScaling.ChangedGrains, 2_000_000), seconds.InRange(0, 3600), interval.InRange(1, 60),
        };
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var conditions = $"{Conditions.Of(place.Root).Text}, {DiskFileSystem.Of(directory)}";
            await using var server = await PostgresServer.StartAsync(Path.Combine(directory, "postgres"), connections: 10, ct);
            var targets = new MirrorTargets(server, directory);
            var sizes = OptionChecks.Numbers(parsed.GetValue(grains)!);
            var scaling = new MirrorScaling(place, directory, targets, progress);
            List<Report> reports = [await scaling.MeasureAsync(sizes, conditions, ct)];
            if (parsed.GetValue(seconds) == 0) return reports;
            var (duration, backupInterval) = (TimeSpan.FromSeconds(parsed.GetValue(seconds)), TimeSpan.FromSeconds(parsed.GetValue(interval)));
            reports.Add(await MirrorLag.MeasureAsync(directory, targets, duration, backupInterval, ct));
            return reports;
        }, ct));
        return command;
    }
}
