using System.Diagnostics;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Protocol;

namespace ActorCluster.Benchmarks.Growth;

/// <summary>What callers experienced during some work.</summary>
sealed record Probe(int Calls, int Failed, double SlowestSeconds, double WorkSeconds)
{
    public const int Rate = 300;

    /// <summary>Makes small writes at a fixed rate for as long as the work lasts, with the timeout that the callers on a node have.</summary>
    public static async Task<Probe> DuringAsync(GrowthCluster cluster, Func<Task> work, CancellationToken ct, bool warmsUp = true)
    {
        await using var client = await cluster.ConnectImpatientlyAsync(ct);

        // The first calls compile the client's and the nodes' code, which is no part of the work.
        if (warmsUp)
        {
            await Parallel.ForAsync(0, 2_000, Documents.Callers(ct), async (call, _) => await CallAsync(cluster.Client, call));
            await CallAsync(client, 0);
        }

        var clock = Stopwatch.StartNew();
        var working = Task.Run(work, ct);
        List<Task<(double Seconds, bool HasFailed)>> calls = [];
        while (!working.IsCompleted || calls.Count == 0)
        {
            while (calls.Count <= clock.Elapsed.TotalSeconds * Rate) calls.Add(TimeAsync(calls.Count));
            await Task.WhenAny(working, Task.Delay(5, ct));
        }

        var seconds = clock.Elapsed.TotalSeconds;
        var results = await Task.WhenAll(calls);
        await working;
        return new(results.Length, results.Count(result => result.HasFailed), results.Max(result => result.Seconds), seconds);

        async Task<(double, bool)> TimeAsync(int call)
        {
            var began = Stopwatch.GetTimestamp();
            try
            {
                await CallAsync(client, call);
                return (Stopwatch.GetElapsedTime(began).TotalSeconds, false);
            }
            catch (RequestFailedException)
            {
                return (Stopwatch.GetElapsedTime(began).TotalSeconds, true);
            }
        }
    }

    /// <summary>Makes a small write to one of 2,000 counters.</summary>
    public static Task CallAsync(IGrainCaller grains, int call) => grains.Tally(Documents.IdentityOf(call % 2_000)).Add(1);
}
