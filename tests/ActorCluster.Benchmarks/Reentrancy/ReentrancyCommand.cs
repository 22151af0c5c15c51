using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using static System.FormattableString;

namespace ActorCluster.Benchmarks.Reentrancy;

/// <summary>The <c>reentrancy</c> command.</summary>
static class ReentrancyCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        var callers = new Option<int>("--callers") { Description = "concurrent callers", DefaultValueFactory = _ => 64 };
        var delay = new Option<int>("--await-ms") { Description = "milliseconds that each call awaits", DefaultValueFactory = _ => 10 };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("reentrancy", "Measures one grain whose method awaits, with and without [Reentrant].")
        {
            callers.InRange(1, 1024),
            delay.InRange(1, 100),
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (schedule, count, delayMs) = (timing.Read(parsed), parsed.GetValue(callers), parsed.GetValue(delay));
            var conditions = Conditions.Of(place.Root);
            await using var system = new ActorClusterShapes(directory);
            await system.StartAsync(ct);
            CallLoad[] loads =
            [
                Load("not reentrant", 1, grain => grain.Exclusive(0, delayMs, 1)),
                Load("reentrant, writes after the await", 1, grain => grain.Interleaved(0, delayMs, 1)),
                Load("reentrant, writes before and after", 2, grain => grain.Interleaved(1, delayMs, 1)),
            ];
            var costs = await new CallMeter(system.Name, system.UsageAsync, schedule, progress).MeasureAsync(loads, ct);
            return
            [
                new Report(
                    [conditions.Text, $"one grain, {count} callers, an await of {delayMs} ms, {schedule.Text}"],
                    ["method", "calls/s", "ratio", "server CPU µs per call"],
                    [.. loads.Zip(costs, (load, cost) => RowOf(load, cost, costs[0]))]),
            ];

            CallLoad Load(string name, int writes, Func<IGateway, Task> call) => new(name, count, _ => call(system.Client.Gateway(name)), async n =>
            {
                var total = await system.Client.Gateway(name).Total();
                if (total != n * writes) throw new InvalidOperationException($"{name}: the counter is {total}; expected {n * writes}.");
            });
        }, ct));
        return command;
    }

    static string[] RowOf(CallLoad load, CallCost cost, CallCost baseline) =>
    [
        load.Name,
        Invariant($"{cost.PerSecond:N0}"),
        Invariant($"{cost.PerSecond / baseline.PerSecond:N1}"),
        Invariant($"{cost.Servers.CpuMicros:N0}"),
    ];
}
