using System.Diagnostics;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Sql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Mirrors;

/// <summary>Measures the age of the data in both databases, while a node in this process runs the mix of the <c>customers</c> command.</summary>
static class MirrorLag
{
    static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    public static async Task<Report> MeasureAsync(string directory, MirrorTargets targets, TimeSpan duration, TimeSpan interval, CancellationToken ct)
    {
        var archive = Directory.CreateDirectory(Path.Combine(directory, "customers-archive")).FullName;
        using var host = BuildHost(Path.Combine(directory, "customers"), archive, interval);
        await host.StartAsync(ct);
        var customers = new ActorClusterCustomers(host.Services.GetRequiredService<IGrainCaller>(), StateStyle.Records);
        await CallLoad.ForEachAsync(CustomerData.Grains, customers.FillAsync, ct);

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var calls = 0L;
        var caller = new CustomerCaller("ActorCluster", customers, new long[CustomerData.Grains]);
        var began = Stopwatch.GetTimestamp();
        var load = Task.WhenAll(Enumerable.Range(0, CustomerLoad.Callers).Select(_ => Task.Run(async () =>
        {
            for (; !stop.IsCancellationRequested; Interlocked.Increment(ref calls)) await caller.MixAsync();
        }, ct)));
        var rows = new List<Task<string[]>>();
        foreach (var engine in MirrorTargets.Engines)
        {
            var options = new SqlMirrorOptions { From = archive, To = await targets.CreateAsync(engine, ct) };
            rows.Add(SampleAsync(engine, options, duration, interval, ct));
        }

        var measured = await Task.WhenAll(rows);
        await stop.CancelAsync();
        await load;
        var rate = Cells.Number(calls / Stopwatch.GetElapsedTime(began).TotalSeconds);
        await host.StopAsync(ct);
        return new Report(
            [$"One node runs the customers mix at {rate} calls/s for {duration.TotalSeconds} s, with a BackupInterval of {interval.TotalSeconds} s."],
            ["Database", "Median age of its point, s", "Highest age, s", "Highest age, intervals"],
            measured);
    }

    static IHost BuildHost(string data, string archive, TimeSpan interval)
    {
        var address = $"{ServerProcess.FreeEndpoints(1)[0]}";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IPrices, PriceCache>().AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Seeds, node.Expect) = ("n1", address, [address], 1);
            (node.DataDirectory, node.BackupTo, node.BackupInterval) = (data, archive, interval);
            node.RequestTimeout = TimeSpan.FromMinutes(1);
        });
        ActorClusterCustomers.AddGrains(builder.Services, options: null);
        return builder.Build();
    }

    /// <summary>Sampling begins with the first point that was taken under the load.</summary>
    static async Task<string[]> SampleAsync(string engine, SqlMirrorOptions options, TimeSpan duration, TimeSpan interval, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using var mirror = new SqlMirror(options);
        var following = mirror.RunAsync(progress: null, stop.Token);
        var started = TimeProvider.System.GetUtcNow();
        while (!(mirror.Status.PointTime > started)) await await Task.WhenAny(following, Task.Delay(SampleInterval, ct));
        var ages = new List<double>();
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < duration;)
        {
            ages.Add((TimeProvider.System.GetUtcNow() - mirror.Status.PointTime!.Value).TotalSeconds);
            await await Task.WhenAny(following, Task.Delay(SampleInterval, ct));
        }

        await stop.CancelAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [engine, Cells.Number(Backups.BackupCommand.Median(ages)), Cells.Number(ages.Max()), Cells.Ratio(ages.Max() / interval.TotalSeconds)];
    }
}
