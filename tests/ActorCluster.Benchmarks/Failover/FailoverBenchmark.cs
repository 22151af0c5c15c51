using System.Globalization;
using ActorCluster.Benchmarks.Load;
using ActorCluster.Benchmarks.Systems;

namespace ActorCluster.Benchmarks.Failover;

/// <summary>The settings of the failover benchmark.</summary>
/// <param name="Kills">The number of rounds with SIGKILL.</param>
/// <param name="Stops">The number of rounds with SIGSTOP.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Keys">The number of distinct keys.</param>
/// <param name="Directory">The parent of the data directories.</param>
/// <param name="Verbose">Whether to print one line per round.</param>
sealed record FailoverSettings(int Kills, int Stops, int Partitions, int Keys, string Directory, bool Verbose);

/// <summary>
/// Repeatedly kills or pauses the process that leads the most partitions, and times each phase: until a survivor detects the leader's loss, until a
/// new leader is elected, and until a client's write is acknowledged. Uses three real nodes with default settings under light load.
/// </summary>
sealed class FailoverBenchmark(FailoverSettings settings, string nodeDll, Action<string> progress)
{
    public static readonly TimeSpan LoadEvery = TimeSpan.FromMilliseconds(20);

    /// <summary>The wait after all nodes are healthy again, in which connections are established and lagging replicas catch up.</summary>
    static readonly TimeSpan Settle = TimeSpan.FromSeconds(2);

    static readonly TimeSpan LogLimit = TimeSpan.FromSeconds(5);

    public async Task<(IReadOnlyList<FailoverRound> Kills, IReadOnlyList<FailoverRound> Stops)> RunAsync(CancellationToken ct)
    {
        using var system = new ActorClusterSystem(nodeDll, settings.Directory, settings.Partitions);

        // A replica logs the loss of its leader only at this level.
        foreach (var server in system.Servers) server.Variables["Logging__LogLevel__ActorCluster.Raft.RaftGroupActor"] = "Debug";
        progress("starting three nodes");
        await system.StartAsync(ct);
        var workload = new Workload(settings.Keys);
        var writes = workload.Keys.Select((key, i) => system.Put(key, workload.Values[i])).ToList();
        progress(string.Create(CultureInfo.InvariantCulture, $"writing {writes.Count} keys, twice"));
        for (var i = 0; i < 2; i++) await LoadRun.SendAllAsync(system.Endpoints, writes, 16, ct);

        await using var load = new LightLoad(system.Endpoints, writes, LoadEvery);
        await Task.Delay(Settle, ct);
        var kills = await RoundsAsync(system, workload, Loss.Killed, settings.Kills, ct);
        var stops = await RoundsAsync(system, workload, Loss.Stopped, settings.Stops, ct);
        progress(string.Create(CultureInfo.InvariantCulture, $"{load.Acknowledged} background writes were acknowledged"));
        return (kills, stops);
    }

    async Task<List<FailoverRound>> RoundsAsync(ActorClusterSystem system, Workload workload, Loss loss, int count, CancellationToken ct)
    {
        var rounds = new List<FailoverRound>();
        for (var i = 1; i <= count; i++)
        {
            var round = await RoundAsync(system, workload, loss, ct);
            rounds.Add(round);
            if (settings.Verbose || i % 10 == 0 || i == count)
            {
                progress(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{round.At:HH:mm:ss.fff} {loss} {i}/{count}: detected {round.Detected:0} ms, elected {round.Election:0} ms later, "
                        + $"written {round.FirstWrite:0} ms later, {round.Written:0} ms in all"));
            }
        }

        return rounds;
    }

    async Task<FailoverRound> RoundAsync(ActorClusterSystem system, Workload workload, Loss loss, CancellationToken ct)
    {
        var (leader, key, group) = await system.FindLedPartitionAsync(workload.Keys, ct);
        var survivors = system.Servers.Where(s => s != leader).ToArray();
        var endpoints = survivors.Select(s => s.Http).ToArray();
        var put = system.Put(key, workload.Values[1]);

        // Send one request first, so that the measurement excludes first-request startup costs.
        foreach (var survivor in endpoints) await LoadRun.SendAllAsync([survivor], [put], 1, ct);
        var logs = survivors.Select(s => new LeadershipLog(s.LogFile, group)).ToArray();

        var began = TimeProvider.System.GetUtcNow();
        leader.Signal(loss == Loss.Killed ? ServerProcess.SignalKill : ServerProcess.SignalStop);
        var written = await FirstWrite.AfterAsync(endpoints, put, ct);
        var detected = await EarliestAsync(logs, log => log.Lost(began), ct);
        var elected = await EarliestAsync(logs, log => log.Led(began), ct);

        if (loss == Loss.Killed)
        {
            leader.Kill();
            leader.Start();
        }
        else
        {
            leader.Signal(ServerProcess.SignalContinue);
        }

        await system.WaitHealthyAsync(ct);
        await Task.Delay(Settle, ct);
        return new FailoverRound(began, (detected - began).TotalMilliseconds, (elected - began).TotalMilliseconds, written);
    }

    /// <summary>Polls the logs for the earliest match, because a line may be written shortly after the write is acknowledged.</summary>
    static async Task<DateTimeOffset> EarliestAsync(LeadershipLog[] logs, Func<LeadershipLog, DateTimeOffset?> find, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(LogLimit);
        while (true)
        {
            if (logs.Select(find).Min() is { } earliest) return earliest;
            await Task.Delay(TimeSpan.FromMilliseconds(20), limit.Token);
        }
    }
}
