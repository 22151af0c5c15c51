using System.Diagnostics;

namespace ActorCluster.Benchmarks.Growth;

/// <summary>The row of the <c>growth</c> command that starts and restarts three nodes with many partitions.</summary>
static class ElectionRow
{
    public static async Task MeasureAsync(GrowthRun run, CancellationToken ct)
    {
        var partitions = Math.Clamp((int)(run.Grains * 1_024L / 1_000_000), 1, 1_024);
        await using var cluster = run.NewCluster(3, partitions, StatePlace.Memory);
        var began = Stopwatch.GetTimestamp();
        await cluster.StartAsync(ct);
        await cluster.IdleAsync(ct);
        run.Add("elections: partitions", partitions);
        run.Add("elections: from the first start until idle, s", Stopwatch.GetElapsedTime(began).TotalSeconds);
        run.Add("elections: terms for each partition at the first start", await TermsAsync());

        run.Add("elections: graceful restart", await Probe.DuringAsync(cluster, RestartOneAsync, ct));

        await cluster.IdleAsync(ct);
        var before = await TermsAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync(ct)));
        foreach (var node in cluster.Nodes) node.Start();
        await cluster.WaitHealthyAsync(ct);
        var probe = await Probe.DuringAsync(cluster, () => Task.Delay(TimeSpan.FromSeconds(30), ct), ct, warmsUp: false);
        run.Add("elections: 30 s after a restart of all", probe);
        await cluster.IdleAsync(ct);
        run.Add("elections: terms for each partition in a restart of all", await TermsAsync() - before);

        async Task<double> TermsAsync() => (await cluster.PartitionsAsync(ct)).Average(partition => (double)partition.Term);

        async Task RestartOneAsync()
        {
            await cluster.Nodes[^1].StopAsync(ct);
            await cluster.StartAndCatchUpAsync(cluster.Nodes[^1], ct);
            await Task.Delay(TimeSpan.FromSeconds(20), ct);
        }
    }
}
