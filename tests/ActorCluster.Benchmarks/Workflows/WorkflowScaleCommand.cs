using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Workflows;
using static System.FormattableString;

namespace ActorCluster.Benchmarks.Workflows;

/// <summary>The <c>workflow-scale</c> command, which runs on disk.</summary>
static class WorkflowScaleCommand
{
    const int Sleepers = 100_000;

    public static Command Make(BenchmarkPlace place)
    {
        var shared = new SharedOptions();
        var command = new Command("workflow-scale", "Measures a step late in a long history, and the cost of 100,000 sleeping workflows.");
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var conditions = Conditions.Of(place.Root);
            await using var system = NewCluster(Path.Combine(directory, "full"));
            await system.StartAsync(ct);
            var grains = system.Client;
            var run = grains.Workflow<LongRun>("long");
            await run.StartAsync(null, ct);
            var (earlyMs, lateMs) = await run.GetResultAsync(ct);
            progress(Invariant($"a step takes {earlyMs:N2} ms early, and {lateMs:N2} ms late"));

            await using var empty = NewCluster(Path.Combine(directory, "empty"));
            await empty.StartAsync(ct);
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = ct };
            await Parallel.ForAsync(0, Sleepers, parallel, (i, _) => new(grains.Workflow<Sleeper>(Invariant($"{i}")).StartAsync(30, ct)));
            var active = grains.ListGrains("workflow-sleeper").Active();
            for (var seconds = 0; seconds < 120 && await active.CountAsync(ct) > 0; seconds += 5) await Task.Delay(TimeSpan.FromSeconds(5), ct);

            // Both clusters share one window, because the machine's speed drifts. It includes one round of each periodic check.
            var meter = new CallMeter(Comparison.Ours, system.UsageAsync, new Schedule(default, TimeSpan.FromSeconds(15), Runs: 4), progress);
            var idleCpu = await Task.WhenAll(meter.IdleCpuAsync(empty.Servers, ct), meter.IdleCpuAsync(system.Servers, ct));
            var activations = await active.CountAsync(ct);
            var asleep = await grains.ListWorkflows("sleeper", WorkflowStatus.Running).CountAsync(info => info.HistoryLength > 1, ct);
            string[][] rows =
            [
                [Invariant($"step {LongRun.EarlyStep}; step {LongRun.LateStep:N0}, ms"), Invariant($"{earlyMs:N2}; {lateMs:N2}")],
                ["sleeping workflows; their activations", Invariant($"{asleep:N0}; {activations:N0}")],
                ["CPU of an idle node without; with them, ms/s", Invariant($"{idleCpu[0]:N1}; {idleCpu[1]:N1}")],
            ];
            return [new Report([conditions.Text, Invariant($"a step's time is the mean of {LongRun.MeasuredSteps}")], ["figure", "value"], rows)];
        }, ct));
        return command;
    }

    static ActorClusterShapes NewCluster(string directory) =>
        new(Directory.CreateDirectory(directory).FullName, host: new() { HasWorkflows = true, GrainsOnDisk = true });
}
