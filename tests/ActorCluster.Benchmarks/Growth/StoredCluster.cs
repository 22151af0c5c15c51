using System.Diagnostics;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client.Backups;

namespace ActorCluster.Benchmarks.Growth;

/// <summary>The rows of the <c>growth</c> command that share one cluster with all grains on disk, because filling it takes longest.</summary>
sealed class StoredCluster(GrowthRun run, CancellationToken ct) : IAsyncDisposable
{
    /// <summary>The rows, in the order in which they run. With one node, those that need a second one are left out.</summary>
    public static readonly string[] Rows = ["restart", "catch-up", "rebuild", "checks", "restore"];

    readonly Documents _documents = new(run.Grains, 1_000);
    GrowthCluster _cluster = run.NewCluster(run.Nodes, run.Partitions, StatePlace.Disk);

    ServerProcess Last => _cluster.Nodes[^1];

    public async Task MeasureAsync(IReadOnlyCollection<string> rows)
    {
        await FillAsync();
        if (rows.Contains("restart")) await RestartAsync();
        if (rows.Contains("catch-up") && run.Nodes > 1) await CatchUpAsync();
        if (rows.Contains("rebuild") && run.Nodes > 1) await RebuildAsync();
        if (rows.Contains("checks") && run.Nodes > 1) await CheckAsync();
        await _documents.VerifyAsync(_cluster.Client, ct);
        if (rows.Contains("restore")) await RestoreAsync();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    async Task FillAsync()
    {
        await _cluster.StartAsync(ct);
        var began = Stopwatch.GetTimestamp();
        await _documents.StoreAsync(_cluster.Client, ct);
        run.Add("fill: grains per second", run.Grains / Stopwatch.GetElapsedTime(began).TotalSeconds);
        await _cluster.SettleAsync(ct);
        _cluster.ThrowUnlessOnDisk();
        run.Add("fill: partitions", (await _cluster.PartitionsAsync(ct)).Count);
        run.Add("fill: files of a node, against its data", await _cluster.StoredBytesAsync(Last, ct) / _documents.Bytes);
        run.Add("fill: most resident memory, MB", _cluster.Nodes.Max(node => node.PeakResidentBytes()) / GrowthRun.MB);
    }

    async Task RestartAsync()
    {
        // A single node has no peer that could serve the calls meanwhile.
        if (run.Nodes > 1) run.Add("restart", await Probe.DuringAsync(_cluster, StopAndStartAsync, ct));
        else await StopAndStartAsync();

        async Task StopAndStartAsync()
        {
            await Last.StopAsync(ct);
            var began = Stopwatch.GetTimestamp();
            await _cluster.StartAndCatchUpAsync(Last, ct);
            run.Add("restart: until the node has caught up, s", Stopwatch.GetElapsedTime(began).TotalSeconds);
            run.Add("restart: its CPU time until then, s", Last.ProcessorTime().TotalSeconds);

            // The node gets its leaderships back after ten seconds.
            if (run.Nodes > 1) await Task.Delay(TimeSpan.FromSeconds(20), ct);
        }
    }

    async Task CatchUpAsync()
    {
        const int Writes = 40_000;
        await Last.StopAsync(ct);
        var absence = Task.Delay(TimeSpan.FromSeconds(70), ct);
        await Parallel.ForAsync(0, Writes, Documents.Callers(ct), async (call, _) => await Probe.CallAsync(_cluster.Client, call));
        await absence;
        await _cluster.StartAndCatchUpAsync(Last, ct);
        run.Add("catch-up: bytes received for each missed write", await _cluster.ReceivedBytesAsync(Last, ct) / Writes);
    }

    async Task RebuildAsync()
    {
        var data = await _cluster.StoredBytesAsync(Last, ct);
        await Last.StopAsync(ct);
        await _cluster.RemoveAsync(Last, ct);
        Directory.Delete(_cluster.DirectoryOf(Last), recursive: true);
        var probe = await Probe.DuringAsync(_cluster, () => _cluster.StartAndCatchUpAsync(Last, ct), ct);
        await _cluster.SettleAsync(ct);

        // Compactions that the new files cause belong to the cost.
        await Task.Delay(TimeSpan.FromSeconds(20), ct);
        _cluster.ThrowUnlessOnDisk();
        run.Add("rebuild", probe);
        run.Add("rebuild: duration, s", probe.WorkSeconds);
        run.Add("rebuild: bytes written, against the node's data", Last.WrittenBytes() / Math.Min(data, _documents.Bytes));
    }

    /// <summary>Checks every 10 s instead of every 10 minutes, which stands for 60 times the data.</summary>
    async Task CheckAsync()
    {
        const int Seconds = 30;
        _cluster.Set("ReplicaCheckInterval", "10s");
        foreach (var node in _cluster.Nodes.Reverse())
        {
            await node.StopAsync(ct);
            await _cluster.StartAndCatchUpAsync(node, ct);
        }

        await ChangeAllPartitionsAsync(15);
        var (cpu, read) = (CallMeter.CpuOf([Last]), Last.ReadBytes());
        await ChangeAllPartitionsAsync(Seconds);
        run.Add("checks: cores of a node", (CallMeter.CpuOf([Last]) - cpu).CpuMicros / 1e6 / Seconds);
        run.Add("checks: MB that a node reads per second", (Last.ReadBytes() - read) / GrowthRun.MB / Seconds);
        _cluster.Set("ReplicaCheckInterval", "10m");

        async Task ChangeAllPartitionsAsync(int seconds)
        {
            var calls = await Availability.OpenLoad.RunAsync([(10, seconds)], call => Probe.CallAsync(_cluster.Client, call), ct);
            if (calls.Any(call => !call.HasSucceeded)) throw new InvalidOperationException("a call failed during the replica checks");
        }
    }

    async Task RestoreAsync()
    {
        var folder = Directory.CreateDirectory(run.NewDirectory());
        var backup = new BackupFolder(folder.FullName);
        var probe = await Probe.DuringAsync(_cluster, () => _cluster.Client.Backups.TakeAsync(backup, ct: ct), ct);
        run.Add("backup", probe);
        run.Add("backup: duration, s", probe.WorkSeconds);
        run.Add("as long without a backup", await Probe.DuringAsync(_cluster, () => Task.Delay(TimeSpan.FromSeconds(probe.WorkSeconds), ct), ct));

        await _cluster.DisposeAsync();
        _cluster = run.NewCluster(run.Nodes, run.Partitions, StatePlace.Disk);
        await _cluster.StartAsync(ct);
        var began = Stopwatch.GetTimestamp();
        await _cluster.Client.Backups.RestoreAsync(backup, ct: ct);
        run.Add("restore: duration, s", Stopwatch.GetElapsedTime(began).TotalSeconds);
        await _documents.VerifyAsync(_cluster.Client, ct);
        _cluster.ThrowUnlessOnDisk();
        run.Add("restore: most resident memory, MB", _cluster.Nodes.Max(node => node.PeakResidentBytes()) / GrowthRun.MB);
        folder.Delete(recursive: true);
    }
}
