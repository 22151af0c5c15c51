using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;
using ActorCluster.Testing.Soak;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Three nodes with the heap of a 1 GiB container run a mixed load on more grains than they can keep active (guarantee G9).</summary>
public sealed class SoakTests(ITestOutputHelper output)
{
    const string Megabytes = "SOAK_MEGABYTES";
    const long MiB = 1024 * 1024;
    const int GrainBytes = 20_000;

    /// <summary>An idle node keeps the log entries and the rows since its last snapshots.</summary>
    const long KeptBytes = 128 * MiB;

    static readonly TimeSpan Settling = TimeSpan.FromMinutes(10);

    readonly Stopwatch _elapsed = Stopwatch.StartNew();

    [LongFact(Megabytes)]
    public async Task G9_No_workload_ends_a_node()
    {
        var grains = (int)(Sweep.Setting(Megabytes, 0) * MiB / GrainBytes);
        using var cluster = await new ProcessClusterBuilder(Partitions: 16, "--grains-on", "disk", "--grain-idle", "1m")
        {
            SnapshotEntries = 10_000,
            HeapBytes = 768 * MiB,
            Program = typeof(DossierGrain).Assembly.Location,
        }.StartAsync();
        await using var client = await cluster.ConnectAsync();
        var baseline = await Heaps.LargestAsync(client);
        using var done = new CancellationTokenSource();
        var visits = VisitAsync(cluster, done.Token);
        try
        {
            await Task.WhenAll(ForEachAsync(client, grains, 1, grain => grain.Fill(GrainBytes)), FloodAsync(cluster, client));
            var partitions = (await client.Admin.PartitionsAsync()).Partitions_.Count;
            Report($"{grains} grains are stored in {partitions} partitions");
            Assert.InRange(partitions, 16, Math.Max(16, (long)grains * GrainBytes / (48 * MiB)));
            await ForEachAsync(client, grains, 15, async grain => Assert.Equal(GrainBytes, (await grain.Lines().FirstAsync()).Length));
            Report("their streams are read");
            await RemindAsync(client, grains);
            await ReplaceAsync(cluster, client, cluster.Nodes[2]);
            await ForEachAsync(client, grains, 50, async grain => Assert.Equal((GrainBytes, 1), await grain.Describe()));
        }
        catch
        {
            foreach (var node in cluster.Nodes) output.WriteLine(node.Log());
            throw;
        }
        finally
        {
            await done.CancelAsync();
            Assert.All(cluster.Nodes.Take(2).Append(cluster.Nodes[^1]), node => Assert.True(node.IsRunning, node.Log()));
        }

        Assert.Equal(await visits, (await client.Dossier("visits").Describe()).Reviews);
        var heap = 0L;
        await cluster.EventuallyAsync(
            async () => (heap = await Heaps.LargestAsync(client)) < baseline + KeptBytes ? null : $"heap: {heap}", Settling);
        Report($"the largest heap is {heap / MiB} MiB, and was {baseline / MiB} MiB");
    }

    static Task ForEachAsync(IGrainCaller client, int grains, int step, Func<IDossier, Task> call) => Parallel.ForAsync(
        0, grains / step, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) => await call(client.Dossier($"{i * step}")));

    /// <summary>Writes to an unrelated grain from short-lived clients. Every call must succeed.</summary>
    async Task<int> VisitAsync(ProcessCluster cluster, CancellationToken done)
    {
        var durations = new List<TimeSpan>();
        while (!done.IsCancellationRequested)
        {
            await using var visitor = await cluster.ConnectAsync(timeoutSeconds: 30);
            var began = Stopwatch.GetTimestamp();
            await visitor.Dossier("visits").Review();
            durations.Add(Stopwatch.GetElapsedTime(began));
            await Task.Delay(1_000, CancellationToken.None);
        }

        Report($"{durations.Count} unrelated calls succeeded, the slowest in {durations.Max().TotalSeconds:0.0} s");
        return durations.Count;
    }

    /// <summary>Publishes faster than a subscriber consumes, until the cluster has pushed back several times.</summary>
    async Task FloodAsync(ProcessCluster cluster, ActorClusterClient client)
    {
        await client.SubscribeAsync("memos", client.Dossier("slow"));
        var memo = new Memo(new string('x', 60_000));
        var published = 0;
        for (var warnings = 0; warnings < 5;)
        {
            await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => client.PublishAsync("memos", memo)));
            published += 8;
            Assert.InRange(published - (await client.Dossier("slow").Describe()).Reviews, 0, 200);
            var health = await Task.WhenAll(cluster.Nodes.Select(node => node.Http.HealthAsync()));
            if (health.Any(report => report.Body.Contains("slow is slower than its senders", StringComparison.Ordinal))) warnings++;
        }

        Report($"{published} events were published at the pace of their subscriber");
    }

    async Task RemindAsync(ActorClusterClient client, int grains)
    {
        var due = TimeProvider.System.GetUtcNow().AddMilliseconds(grains / 4);
        await ForEachAsync(client, grains, 5, grain => grain.RemindAt(due));
        await ForEachAsync(client, grains, 500, grain => Eventually.HoldsAsync(
            Settling, async () => (await grain.Describe()).Reviews == 1 ? null : "a reminder has not run"));
        Report($"{grains / 5} reminders were due together");
    }

    async Task ReplaceAsync(ProcessCluster cluster, ActorClusterClient client, NodeProcess lost)
    {
        cluster.Kill(lost);
        var added = cluster.Join();
        await cluster.EventuallyAsync(
            async () => (await added.Http.GroupsAsync())?.Count(group => group is { IsPartition: true, AppliedIndex: > 0 })
                >= (await client.Admin.PartitionsAsync()).Partitions_.Count ? null : $"{added.Name} lacks replicas",
            Settling);
        Report($"{added.Name} has replaced {lost.Name}");
    }

    void Report(string progress) => output.WriteLine($"{_elapsed.Elapsed.TotalSeconds:0} s: {progress}");
}
