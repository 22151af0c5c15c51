using System.CommandLine;
using System.Diagnostics;
using System.Net;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.VirtualActors.Orleans;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Hosting;
using static System.FormattableString;

namespace ActorCluster.Benchmarks.TestNodes;

/// <summary>The <c>test-nodes</c> command.</summary>
static class TestNodesCommand
{
    /// <summary>The first runs in a process load assemblies and compile code.</summary>
    const int WarmUpPairs = 3;

    /// <summary>The range is apart from those of test nodes and development clusters.</summary>
    const int FirstSiloPort = 7100;

    public static Command Make(BenchmarkPlace place)
    {
        var pairs = new Option<int>("--pairs") { Description = "pairs of runs", DefaultValueFactory = _ => 9 };
        var shared = new SharedOptions();
        var command = new Command("test-nodes", "Measures how long a test node and an Orleans silo take to start, serve one call and stop.")
        {
            pairs.InRange(1, 100),
        };
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (_, progress) =>
        {
            var runs = new List<(Run Node, Run Silo)>();
            for (var pair = -WarmUpPairs; pair < parsed.GetValue(pairs); pair++)
            {
                var (node, silo) = (await RunNodeAsync(ct), await RunSiloAsync(ct));
                progress(Invariant($"{(pair < 0 ? "warm-up" : "pair")}: test node {node.TotalMs:N0} ms, Orleans silo {silo.TotalMs:N0} ms"));
                if (pair >= 0) runs.Add((node, silo));
            }

            var speed = CallCost.Median(runs.Select(run => run.Silo.TotalMs / run.Node.TotalMs));
            return
            [
                new Report(
                    [Conditions.Of(place.Root).Text, $"in this process, with state in memory; medians of {runs.Count} pairs"],
                    ["host", "start, ms", "first call, ms", "stop, ms", "total, ms", "speed against Orleans"],
                    [RowOf("test node", [.. runs.Select(run => run.Node)], speed), RowOf("Orleans silo", [.. runs.Select(run => run.Silo)], 1)]),
            ];
        }, ct));
        return command;
    }

    static Task<Run> RunNodeAsync(CancellationToken ct) => MeasureAsync(
        builder => builder.Services.UseTestNode().AddActorCluster(_ => { }).AddGrain<TallyGrain>(),
        services => services.GetRequiredService<IGrainCaller>().Tally("a").Add(1),
        ct);

    static async Task<Run> RunSiloAsync(CancellationToken ct)
    {
        using var silo = LoopbackPort.Reserve(FirstSiloPort);
        using var gateway = LoopbackPort.Reserve(FirstSiloPort);
        return await MeasureAsync(
            builder => builder.UseOrleans(orleans => orleans
                .UseLocalhostClustering(IPEndPoint.Parse(silo.Address).Port, IPEndPoint.Parse(gateway.Address).Port)
                .AddMemoryGrainStorageAsDefault()),
            services => services.GetRequiredService<global::Orleans.IGrainFactory>().GetGrain<ICounter>("a").Add(1),
            ct);
    }

    static async Task<Run> MeasureAsync(Action<HostApplicationBuilder> configure, Func<IServiceProvider, Task<long>> add, CancellationToken ct)
    {
        var watch = Stopwatch.StartNew();
        double started, called;
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        configure(builder);
        using (var host = builder.Build())
        {
            await host.StartAsync(ct);
            started = watch.Elapsed.TotalMilliseconds;
            if (await add(host.Services) is not 1 and var value) throw new InvalidOperationException($"The counter is {value}; expected 1.");
            called = watch.Elapsed.TotalMilliseconds;
            await host.StopAsync(ct);
        }

        return new Run(started, called - started, watch.Elapsed.TotalMilliseconds - called);
    }

    static string[] RowOf(string name, Run[] runs, double speed)
    {
        return [name, Ms(run => run.StartMs), Ms(run => run.CallMs), Ms(run => run.StopMs), Ms(run => run.TotalMs), Invariant($"{speed:N2}")];

        string Ms(Func<Run, double> value) => Invariant($"{CallCost.Median(runs.Select(value)):N0}");
    }

    sealed record Run(double StartMs, double CallMs, double StopMs)
    {
        public double TotalMs => StartMs + CallMs + StopMs;
    }
}
