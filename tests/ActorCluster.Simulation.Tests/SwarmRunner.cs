using System.Diagnostics;
using System.Globalization;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Simulation.Tests;

/// <summary>Which seeds to run, and how. Each run is single-threaded and independent of the others.</summary>
/// <param name="From">The first seed.</param>
/// <param name="Seeds">The number of seeds.</param>
/// <param name="MinCoreSteps">The minimum number of core steps per run, or 0 for no minimum.</param>
/// <param name="Fault">The fault to inject.</param>
/// <param name="Workers">The number of concurrent runs.</param>
/// <param name="RepeatEvery">Every nth seed runs twice and must produce the same trace; 0 disables this.</param>
sealed record SwarmPlan(
    ulong From, int Seeds, int MinCoreSteps = 0, InjectedFault Fault = InjectedFault.None, int Workers = 1, int RepeatEvery = 0)
{
    public SwarmOptions Draw(ulong seed) => SwarmOptions.Draw(seed) with { MinCoreSteps = MinCoreSteps, Fault = Fault };
}

/// <summary>The combined results of many runs. No further seeds start after a failure.</summary>
public sealed class SwarmSummary
{
    public int Runs { get; private set; }

    public long Steps { get; private set; }

    public long CoreSteps { get; private set; }

    /// <summary>The lowest number of core steps in a successful run.</summary>
    public long LeastCoreSteps { get; private set; } = long.MaxValue;

    public double VirtualSeconds { get; private set; }

    public Coverage Coverage { get; } = new();

    /// <summary>The failed run with the lowest seed.</summary>
    internal SimReport? Failed { get; private set; }

    public TimeSpan Elapsed { get; internal set; }

    /// <summary>The process's CPU time during the runs, including compilation and garbage collection.</summary>
    public TimeSpan ProcessorTime { get; internal set; }

    internal void Add(SimReport report)
    {
        Runs++;
        Steps += report.Steps;
        CoreSteps += report.CoreSteps;
        if (report.Ok) LeastCoreSteps = Math.Min(LeastCoreSteps, report.CoreSteps);
        VirtualSeconds += report.VirtualMicros / 1e6;
        Coverage.Add(report.Coverage);
        if (!report.Ok && (Failed is null || report.Options.Seed < Failed.Options.Seed)) Failed = report;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Runs} seeds: {CoreSteps} core steps (at least {LeastCoreSteps} per seed), {Steps} steps of the world, "
            + $"{VirtualSeconds:F0} s of virtual time in {Elapsed.TotalSeconds:F1} s; "
        + $"{CoreSteps / Elapsed.TotalSeconds:F0} core steps/s, {CoreSteps / ProcessorTime.TotalSeconds:F0} per second of one processor");
}

/// <summary>Formats the report of a failed run.</summary>
public static class FailureReport
{
    static readonly TimeSpan ShrinkFor = TimeSpan.FromSeconds(40);

    /// <summary>
    /// Returns the replay command and the failure, followed by those of a smaller run that fails the same way if a time-limited search finds one.
    /// </summary>
    internal static string Of(SimReport failed)
    {
        var watch = Stopwatch.StartNew();
        var smaller = Shrinker.Shrink(failed, isOver: () => watch.Elapsed > ShrinkFor);
        var text = $"Replay with\n  {failed.ReplayCommand}\n{failed.Failure}";
        return smaller == failed ? text : $"{text}\nA smaller run fails alike. Replay with\n  {smaller.ReplayCommand}\n{smaller.Failure}";
    }
}

/// <summary>Runs seeds, several at a time if wanted.</summary>
public static class SwarmRunner
{
    /// <param name="plan">What to run.</param>
    /// <param name="each">Gets every report, one at a time, in no particular order.</param>
    internal static SwarmSummary Run(SwarmPlan plan, Action<SimReport>? each = null)
    {
        var summary = new SwarmSummary();
        var gate = new Lock();
        var watch = Stopwatch.StartNew();
        var processor = Environment.CpuUsage.TotalTime;
        var next = -1;
        var workers = Enumerable.Range(0, Math.Max(1, plan.Workers)).Select(_ => new Thread(Work)).ToList();
        foreach (var worker in workers) worker.Start();
        foreach (var worker in workers) worker.Join();
        summary.Elapsed = watch.Elapsed;
        summary.ProcessorTime = Environment.CpuUsage.TotalTime - processor;
        return summary;

        void Work()
        {
            for (var i = Interlocked.Increment(ref next); i < plan.Seeds; i = Interlocked.Increment(ref next))
            {
                var report = RunOne(plan, plan.From + (ulong)i, repeat: plan.RepeatEvery > 0 && i % plan.RepeatEvery == 0);
                lock (gate)
                {
                    summary.Add(report);
                    each?.Invoke(report);
                    if (!report.Ok) next = plan.Seeds;
                }
            }
        }
    }

    static SimReport RunOne(SwarmPlan plan, ulong seed, bool repeat)
    {
        var report = GroupSimulation.Run(plan.Draw(seed));
        if (!repeat) return report;
        var again = GroupSimulation.Run(plan.Draw(seed));
        return again.TraceHash == report.TraceHash
            ? report
            : report with { Failure = $"seed {seed} left the traces {report.TraceHash:x16} and {again.TraceHash:x16}" };
    }
}
