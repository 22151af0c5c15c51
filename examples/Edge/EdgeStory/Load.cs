using System.Diagnostics;

namespace EdgeStory;

/// <summary>
/// Simulates many agents, each with one device, that send a heartbeat and some telemetry every 30 s. A control plane node is killed halfway through.
/// At the end, everything that was acknowledged must exist.
/// </summary>
sealed class Load(Stage stage, int count, int records, TimeSpan length)
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    /// <summary>How long after the end of the run devices may still deliver deferred records.</summary>
    public static readonly TimeSpan LongestBacklog = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The warm-up period, which is reported separately and has no target. Three nodes on two busy processors spend a minute or more on JIT
    /// compilation.
    /// </summary>
    static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(2);

    /// <summary>The period after the kill in which heartbeats count toward the failover figures.</summary>
    static readonly TimeSpan Failover = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The p99 latency target for heartbeats between the warm-up and the kill. Missing it does not fail the run, because it depends on the machine.
    /// </summary>
    static readonly TimeSpan Goal = TimeSpan.FromMilliseconds(50);

    readonly Stopwatch _clock = Stopwatch.StartNew();

    public async Task RunAsync(CancellationToken ct)
    {
        var began = _clock.Elapsed;
        var agents = new SimulatedAgent[count];
        await ForAllAsync(Enumerable.Range(0, count), async i => agents[i] = await SimulatedAgent.RegisterAsync(stage.Api, i, records, ct), ct);
        stage.Say($"Registered {count:N0} agents with one device each in {(_clock.Elapsed - began).TotalSeconds:0.0} s");
        using var http = new HttpClient { BaseAddress = stage.Api.Nodes[0] };
        await stage.UntilAsync(
            "all agents are listed",
            () => http.GetStringAsync("/metrics", ct),
            text => text.Contains($"edge_nodes{{status=\"online\"}} {count}\n"),
            ct);

        var start = _clock.Elapsed;
        var middle = start + WarmUp + (length / 2);
        var (watching, killing) = (WatchMachineAsync(start + WarmUp, middle, ct), KillAsync(middle, ct));
        await Task.WhenAll(agents.Select((agent, i) => agent.LiveAsync(_clock, start + (Period * i / count), Period, start + WarmUp + length, ct)));
        var killed = await killing;

        var beats = agents.SelectMany(a => a.Beats).ToArray();
        stage.Say($"{beats.Length:N0} heartbeats and {agents.Sum(a => a.Records):N0} telemetry records were acknowledged");
        var putOff = agents.SelectMany(a => a.PutOff).ToArray();
        var (putOffFirst, putOffBefore) = (putOff.Count(at => at < start + WarmUp), putOff.Count(at => at >= start + WarmUp && at < killed));
        stage.Say(
            $"{putOff.Length:N0} telemetry batches were deferred: {putOffFirst:N0} during warm-up, {putOffBefore:N0} between warm-up and the kill");
        Tell("Heartbeats during warm-up", [.. beats.Where(b => b.At < start + WarmUp)]);
        if (Tell("Between warm-up and the kill", [.. beats.Where(b => b.At >= start + WarmUp && b.At + b.Took < killed)]) is { } most)
        {
            var verdict = most < Goal && putOffBefore == 0 ? "meets" : "MISSES";
            stage.Say($"That {verdict} the goal: 99 % within {Goal.TotalMilliseconds} ms, and no telemetry deferred");
        }

        if (await watching is { } machine) stage.Say(machine);
        Tell("In the 10 s after the kill", [.. beats.Where(b => b.At + b.Took >= killed && b.At <= killed + Failover)]);
        Tell("While the node restarts", [.. beats.Where(b => b.At > killed + Failover)]);

        await ForAllAsync(agents, agent => agent.CheckAsync(stage.Api, ct), ct);
        stage.Say($"No acknowledged data was lost");
    }

    /// <returns>The p99 latency, or null if there were no heartbeats.</returns>
    TimeSpan? Tell(string what, Beat[] beats)
    {
        if (beats.Length == 0) return null;
        var took = beats.Select(b => b.Took.TotalMilliseconds).Order().ToArray();
        stage.Say($"{what}: half within {At(0.5):0.0} ms, 99 % within {At(0.99):0.0} ms, all within {took[^1]:0} ms");
        return TimeSpan.FromMilliseconds(At(0.99));

        double At(double share) => took[(int)(share * (took.Length - 1))];
    }

    /// <returns>A description of the machine's CPU load, or null if it is unavailable on this platform.</returns>
    async Task<FormattableString?> WatchMachineAsync(TimeSpan from, TimeSpan until, CancellationToken ct)
    {
        await Task.Delay(from - _clock.Elapsed, ct);
        var before = ProcessorTimes.Read();
        await Task.Delay(until - from, ct);
        return ProcessorTimes.Read()?.Since(before!);
    }

    async Task<TimeSpan> KillAsync(TimeSpan at, CancellationToken ct)
    {
        await Task.Delay(at - _clock.Elapsed, ct);
        var (victim, killed) = (stage.ControlPlane[^1], _clock.Elapsed);
        await victim.KillAsync();
        stage.Say($"kill -9 {victim.Name}, a node of the control plane");
        await Task.Delay(TimeSpan.FromSeconds(5), ct);
        victim.Start();
        return killed;
    }

    static Task ForAllAsync<T>(IEnumerable<T> all, Func<T, Task> act, CancellationToken ct) =>
        Parallel.ForEachAsync(all, new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = ct }, async (one, _) => await act(one));
}
