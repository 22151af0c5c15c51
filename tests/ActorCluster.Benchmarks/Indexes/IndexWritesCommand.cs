using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Indexes;

/// <summary>The <c>index-writes</c> command.</summary>
static class IndexWritesCommand
{
    /// <summary>The maximum cost of a write with one index, relative to the same write without it.</summary>
    const double MaxRatio = 1.3;

    const int Callers = 256;

    public static Command Make(BenchmarkPlace place)
    {
        var grains = new Option<int>("--grains") { Description = "grains per row", DefaultValueFactory = _ => 10_000 };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("index-writes", "Measures what one index adds to the cost of a grain's write.") { grains.InRange(1, 1_000_000) };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (conditions, schedule, count) = (Conditions.Of(place.Root), timing.Read(parsed), parsed.GetValue(grains));
            await using var system = new ActorClusterShapes(directory);
            await system.StartAsync(ct);
            var client = system.Client;
            var (plain, indexed) = (client.Query<RankedState>("ranked"), client.Query<RankedState>("indexed-ranked").Where(state => state.Rank >= 0));
            CallLoad[] loads =
            [
                await PrepareAsync("no index", "a", identity => client.Ranked(identity).Write(Random.Shared.NextInt64()), plain),
                await PrepareAsync("one index, new value", "b", identity => client.IndexedRanked(identity).Write(Random.Shared.NextInt64()), indexed),
                await PrepareAsync("one index, same value", "c", identity => client.IndexedRanked(identity).Write(long.MaxValue), indexed),
            ];
            var costs = await new CallMeter(system.Name, system.UsageAsync, schedule, progress).MeasureAsync(loads, ct);
            return
            [
                new Report(
                    [$"{conditions.Text}, {DiskFileSystem.Of(directory)}", $"Three nodes, {count} grains, {Callers} callers; {schedule.Text}"],
                    ["Write", "Calls/s", "Log bytes/call", "Server CPU, µs", "CPU ratio", "Required", "Met"],
                    [.. loads.Select((load, i) => Row(load, costs[i], costs[0], i == 0 ? null : MaxRatio))]),
            ];

            // The query finds the grains through the index, if they have one, so the check covers its entries too.
            async Task<CallLoad> PrepareAsync(string name, string prefix, Func<string, Task> write, GrainQuery<RankedState> query)
            {
                string[] identities = [.. Enumerable.Range(0, count).Select(grain => $"{prefix}{grain}")];
                await CallLoad.ForEachAsync(count, grain => write(identities[grain]), ct);
                return new CallLoad(name, Callers, call => write(identities[call % count]), async calls =>
                {
                    var stored = await query.WithPrefix(prefix).Select(grain => grain.State.Writes).SumAsync(ct) - count;
                    if (stored != calls) throw new InvalidOperationException($"{name}: a query finds {stored} writes; expected {calls}.");
                });
            }
        }, ct));
        return command;
    }

    static string[] Row(CallLoad load, CallCost cost, CallCost plain, double? required) =>
    [
        load.Name, Cells.Number(cost.PerSecond), Cells.Number(Math.Round(cost.Servers.LogBytes)), Cells.Number(cost.Servers.CpuMicros),
        .. Cells.AtMost(cost.Servers.CpuMicros / plain.Servers.CpuMicros, required),
    ];
}
