using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.VirtualActors;

namespace ActorCluster.Benchmarks.Features;

/// <summary>The <c>features</c> command.</summary>
static class FeaturesCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        var peers = new Option<string>("--peers")
        {
            Description = "comparisons to run, each with its own warm-up: direct (gRPC, topics, reminders), "
                + "orleans (lookups, collections, transactions) and redis (SignalR)",
            DefaultValueFactory = _ => "direct,orleans,redis",
        };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("features", "Compares features with a peer or with direct calls, each for a small and a large input.")
        {
            peers.ListOf(["direct", "orleans", "redis"]),
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (conditions, schedule, selected) = (Conditions.Of(place.Root), timing.Read(parsed), parsed.GetValue(peers)!.Split(','));
            await using var nodes = new ActorClusterShapes(Path.Combine(directory, "actorcluster"), host: new() { HasHub = true });
            await nodes.StartAsync(ct);
            progress($"{nodes.Name}: {nodes.Processes}");

            var benchmark = new FeaturesBenchmark(nodes, directory, schedule, progress, ct);
            var reports = new List<Report>();
            if (selected.Contains("direct")) reports.AddRange(await benchmark.CompareWithDirectCallsAsync());
            if (Runs("orleans", "PostgreSQL", PostgresServer.Programs is not null)) reports.AddRange(await benchmark.CompareWithOrleansAsync());
            if (Runs("redis", "redis-server", RedisHubs.IsInstalled)) reports.AddRange(await benchmark.CompareWithRedisAsync());

            var preface = ComparisonTables.Preface($"{conditions.Text}, {DiskFileSystem.Of(directory)}", schedule);
            return [.. reports.Select((report, i) => i > 0 ? report : report with { Preface = [.. preface, .. report.Preface] })];

            bool Runs(string peer, string program, bool isInstalled)
            {
                if (selected.Contains(peer) && !isInstalled) progress($"Skipping {peer}: {program} is not installed");
                return selected.Contains(peer) && isInstalled;
            }
        }, ct));
        return command;
    }
}
