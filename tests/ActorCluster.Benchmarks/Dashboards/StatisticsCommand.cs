using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static System.FormattableString;

namespace ActorCluster.Benchmarks.Dashboards;

/// <summary>
/// The <c>statistics</c> command: measures what the dashboard's statistics cost. It uses one node without a disk, where a call is cheapest and
/// their share is therefore largest. Short runs with and without them alternate in one process, so that the machine's drift affects both alike.
/// </summary>
static class StatisticsCommand
{
    const int Callers = 64;

    static readonly TimeSpan Run = TimeSpan.FromMilliseconds(50);
    static readonly string[] Identities = [.. Enumerable.Range(0, 1000).Select(i => Invariant($"grain-{i}"))];

    public static Command Make(BenchmarkPlace place)
    {
        var pairs = new Option<int>("--pairs") { Description = "pairs of runs of 50 ms for each workload", DefaultValueFactory = _ => 500 };
        var shared = new SharedOptions();
        var command = new Command("statistics", "Measures the throughput of grain calls with and without statistics.") { pairs.InRange(10, 10_000) };
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (_, progress) =>
        {
            var address = ServerProcess.FreeEndpoints(1)[0].ToString();
            using var host = await StartAsync(address, ct);
            var (rows, count) = (new List<string[]>(), parsed.GetValue(pairs));
            await using (var client = await ActorClusterClient.ConnectAsync([address], new() { RequestTimeout = TimeSpan.FromMinutes(1) }, ct))
            {
                progress("writes");
                rows.Add(await CompareAsync("write", identity => client.Tally(identity).Add(1), count, ct));
                progress("reads");
                rows.Add(await CompareAsync("read", identity => client.Tally(identity).Get(), count, ct));
            }

            await host.StopAsync(ct);
            var conditions = Invariant($"one node in memory and its client in one process, {Callers} callers, {Identities.Length} grains, ")
                + Invariant($"{count} pairs of runs; medians; the target is a loss below 3%");
            return [new Report(
                [Conditions.Of(place.Root).Text, conditions],
                ["call", "calls/s without", "calls/s with", "loss, %", "95% interval", "direct cost, ns", "% of a call's CPU", "bytes allocated"],
                rows)];
        }, ct));
        return command;
    }

    static async Task<IHost> StartAsync(string address, CancellationToken ct)
    {
        var builder = ServerHost.CreateBuilder();
        builder.Services.AddActorCluster(node => (node.Name, node.Listen, node.Seeds, node.Expect, node.DataDirectory) =
            ("n1", address, [address], 1, ActorClusterOptions.InMemory)).AddGrain<TallyGrain>();
        var host = builder.Build();
        await host.StartAsync(ct);
        await host.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(ct);
        return host;
    }

    static async Task<string[]> CompareAsync(string name, Func<string, Task> call, int pairs, CancellationToken ct)
    {
        var runs = new List<(Sample Without, Sample With)>();
        for (var i = -pairs / 4; i < pairs; i++) // The pairs below zero are the warm-up.
        {
            ct.ThrowIfCancellationRequested();
            var pausesFirst = i % 2 == 0;
            var (first, second) = (await RunAsync(call, pausesFirst), await RunAsync(call, !pausesFirst));
            if (i >= 0) runs.Add(pausesFirst ? (first, second) : (second, first));
        }

        var losses = runs.Select(pair => 100 * (1 - (pair.With.PerSecond / pair.Without.PerSecond))).Order().ToArray();
        // The ranks of a median's 95% confidence interval follow from the binomial distribution, whatever the noise looks like.
        var margin = (int)Math.Ceiling(0.98 * Math.Sqrt(pairs));
        var direct = Enumerable.Range(0, 101).Select(_ => DirectCost()).Order().ElementAt(50);
        return
        [
            name,
            Invariant($"{runs.Select(pair => pair.Without.PerSecond).Order().ElementAt(pairs / 2):N0}"),
            Invariant($"{runs.Select(pair => pair.With.PerSecond).Order().ElementAt(pairs / 2):N0}"),
            Invariant($"{losses[pairs / 2]:F1}"),
            Invariant($"{losses[(pairs / 2) - margin]:F1} to {losses[(pairs / 2) + margin]:F1}"),
            Invariant($"{direct.Nanoseconds:F0}"),
            Invariant($"{100 * direct.Nanoseconds / runs.Select(pair => pair.With.CpuNanoseconds).Order().ElementAt(pairs / 2):F1}"),
            Invariant($"{direct.Bytes:F0}"),
        ];
    }

    static async Task<Sample> RunAsync(Func<string, Task> call, bool isPaused)
    {
        RequestHistory.IsPaused = isPaused;
        var (began, cpu, calls) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime, 0);
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            do await call(Identities[Interlocked.Increment(ref calls) % Identities.Length]);
            while (Stopwatch.GetElapsedTime(began) < Run);
        }));
        RequestHistory.IsPaused = false;
        return new(calls / Stopwatch.GetElapsedTime(began).TotalSeconds, (Environment.CpuUsage.TotalTime - cpu).TotalNanoseconds / calls);
    }

    /// <summary>Times what the statistics add to one call, on one thread: the records of the call and of its partition request.</summary>
    static (double Nanoseconds, double Bytes) DirectCost()
    {
        const int Calls = 50_000;
        var (time, method) = (TimeProvider.System, $"/{typeof(ITally)}/{nameof(ITally.Add)}");
        var (kind, partitions) = (new KindStatistics("direct", [method], time), new PartitionHistory(time));
        var request = new CallGrain { Call = new GrainCall { MessageType = method } };
        var (allocated, began) = (GC.GetAllocatedBytesForCurrentThread(), time.GetTimestamp());
        for (var i = 0; i < Calls; i++)
        {
            request.Identity = Identities[i % Identities.Length];
            RequestMetrics.EndWrite(RequestMetrics.Begin(time) - (time.TimestampFrequency / 1000), time, partitions);
            kind.Record(request, began - (time.TimestampFrequency / 1000), began, failure: null);
        }

        return (time.GetElapsedTime(began).TotalNanoseconds / Calls, (double)(GC.GetAllocatedBytesForCurrentThread() - allocated) / Calls);
    }

    readonly record struct Sample(double PerSecond, double CpuNanoseconds);
}
