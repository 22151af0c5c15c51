using System.Diagnostics;
using System.Globalization;
using ActorCluster.Benchmarks.Systems;

namespace ActorCluster.Benchmarks.Calls;

/// <summary>Measures loads on one running system.</summary>
/// <param name="system">The system's name in progress messages.</param>
/// <param name="servers">Returns the total usage of the system's server processes so far.</param>
/// <param name="schedule">The durations and the number of runs.</param>
/// <param name="progress">Receives progress messages.</param>
sealed class CallMeter(string system, Func<CancellationToken, Task<Usage>> servers, Schedule schedule, Action<string> progress)
{
    /// <summary>The warm-up cycles through the loads, because the first calls of one load delay the JIT compiler's work on the others.</summary>
    const int WarmUpRounds = 3;

    public string SystemName => system;

    /// <summary>Warms up, measures each load once per run, verifies the stored data, and returns the medians in the order of the loads.</summary>
    public async Task<CallCost[]> MeasureAsync(IReadOnlyList<CallLoad> loads, CancellationToken ct)
    {
        var rows = await AlternatingRuns.MeasureAsync([(this, loads)], schedule.Runs, ct);
        return [.. rows.Select(row => row.Median(system)!)];
    }

    /// <summary>Returns the mean CPU time of a process without load, in milliseconds per second.</summary>
    public async Task<double> IdleCpuAsync(IReadOnlyList<ServerProcess> processes, CancellationToken ct)
    {
        // The background compilation and garbage collection that the load caused must finish first.
        await Task.Delay(schedule.Duration, ct);
        var (before, clock) = (CpuOf(processes), Stopwatch.StartNew());
        await Task.Delay(schedule.Duration * schedule.Runs, ct);
        var idle = (CpuOf(processes) - before).CpuMicros / 1000 / clock.Elapsed.TotalSeconds / processes.Count;
        progress(string.Create(CultureInfo.InvariantCulture, $"{system}: an idle process uses {idle:N1} ms of CPU per second"));
        return idle;
    }

    public static Usage CpuOf(IReadOnlyList<ServerProcess> processes) => new(processes.Sum(p => p.ProcessorTime().TotalMicroseconds));

    public async Task WarmUpAsync(IReadOnlyList<CallLoad> loads, CancellationToken ct)
    {
        progress($"{system}: warming up");
        var clock = Stopwatch.StartNew();
        var slices = WarmUpRounds * loads.Count;
        for (var slice = 0; slice < slices && clock.Elapsed < schedule.WarmUp; slice++)
            await loads[slice % loads.Count].RunAsync((schedule.WarmUp - clock.Elapsed) / (slices - slice), ct);
        progress($"{system}: measuring");
    }

    /// <summary>Measures one run of a load.</summary>
    public async Task<CallCost> RunAsync(CallLoad load, int run, CancellationToken ct)
    {
        var (serversBefore, clientBefore) = (await servers(ct), Usage.OfThisProcess());
        var (calls, elapsed) = await load.RunAsync(schedule.Duration, ct);
        var (client, all) = (Usage.OfThisProcess() - clientBefore, await servers(ct) - serversBefore);
        var cost = new CallCost(calls / elapsed.TotalSeconds, all / calls, client / calls)
        {
            P50 = load.Latencies?.Percentile(0.5),
            P99 = load.Latencies?.Percentile(0.99),
        };
        progress(string.Create(
            CultureInfo.InvariantCulture,
            $"{system}, {load.Name}, run {run}: {cost.PerSecond:N0} calls/s, {cost.Servers.CpuMicros:N1} µs of server CPU per call"));
        return cost;
    }
}
