using System.Diagnostics;
using System.Globalization;
using ActorCluster.Raft;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// Measures membership by cluster size, prints Markdown tables, and writes SVG charts:
/// <c>dotnet run -c Release --project tests/ActorCluster.Simulation.Tests -- members --nodes 5,10,30,100,1000 --repeats 20 --charts docs/charts</c>.
/// Other forms: <see cref="MembersPlan.Usage"/>. The result is 1 when a healthy node was removed or an invariant broke.
/// </summary>
static class MembersCommand
{
    const double Loss = 0.2;
    const double StarvedShare = 0.05;
    static readonly string[] Troubles = ["20 % loss", "5 % starved for 5 s"];

    /// <summary>Long durations are divided into runs of about this many node-hours, each with its own seed.</summary>
    const double NodeHoursPerRun = 50;

    /// <summary>
    /// The largest cluster to partition. In larger ones, a network partition causes hundreds of removals and joins, which take hours to simulate.
    /// </summary>
    const int PartitionedUpTo = 100;

    public static int Run(string[] args, TextWriter output)
    {
        MembersPlan plan;
        try
        {
            plan = MembersPlan.Parse(args);
        }
        catch (FormatException e)
        {
            Console.Error.WriteLine($"{e.Message}\n{MembersPlan.Usage}");
            return 2;
        }

        if (plan.Swarm > 0) return Swarm(plan, output);
        return plan.Hours.Count > 0 ? Hours(plan, output) : Measure(plan, output);
    }

    static int Measure(MembersPlan plan, TextWriter output)
    {
        Line(
            output,
            $"| nodes | view change, rounds (median, most) | own words, rounds (median, most) | 2·log2 N | crash seen by all, s (median, ",
            $"most) | bytes per node and round, idle / changing | largest message |");
        Line(output, $"|---|---|---|---|---|---|---|");
        var scales = InParallel(
            plan,
            plan.Nodes.Select(nodes => (Func<MemberScale>)(() => MemberMeasurements.Scale(new MemberSimOptions(nodes, plan.Seed), plan.Repeats))));
        foreach (var scale in scales)
            Line(
                output,
                $"| {scale.Nodes} | {Median(scale.ViewRounds):F2}, {scale.ViewRounds.Max():F2} | {Median(scale.WordRounds):F2}, ",
                $"{scale.WordRounds.Max():F2} | {2 * Math.Log2(scale.Nodes):F1} | {Median(scale.DetectionSeconds):F2}, ",
                $"{scale.DetectionSeconds.Max():F2} | {scale.IdleBytes:F0} / {scale.ChangingBytes:F0} | {scale.LargestMessage} |");

        var forMs = (long)(plan.Minutes * 60_000);
        List<(string Name, Func<MemberTrouble> Run)> runs = [];
        foreach (var nodes in plan.Nodes)
        {
            var options = new MemberSimOptions(nodes, plan.Seed);
            runs.Add((Troubles[0], () => MemberMeasurements.Loss(options, Loss, forMs)));
            runs.Add((Troubles[1], () => MemberMeasurements.Starvation(options, StarvedShare, forMs)));
            if (nodes is < 10 or > PartitionedUpTo) continue;
            runs.Add(("40/60 for 60 s, voters with the 40 %", () => MemberMeasurements.Partition(options, 0, 60_000)));
            runs.Add(("40/60 for 60 s, voters with the 60 %", () => MemberMeasurements.Partition(options, nodes - 5, 60_000)));
        }

        var troubles = InParallel(plan, runs.Select(r => r.Run));
        Line(output, $"");
        TroubleHead(output);
        for (var i = 0; i < runs.Count; i++) TroubleLine(output, runs[i].Name, troubles[i]);

        List<MemberTrouble> Of(string name) => [.. troubles.Where((_, i) => runs[i].Name == name)];
        if (plan.Charts is not null) Write(plan.Charts, scales, Of(Troubles[0]), Of(Troubles[1]));
        return troubles.Any(t => t.HealthyRemoved > 0) ? 1 : 0;
    }

    /// <summary>
    /// Simulates half of the hours with packet loss and half with starved nodes. Prints progress after each run, so stopping early loses nothing.
    /// </summary>
    static int Hours(MembersPlan plan, TextWriter output)
    {
        var watch = Stopwatch.StartNew();
        var failures = 0L;
        List<(string Trouble, MemberTrouble Sum)> sums = [];
        foreach (var (nodes, hours) in plan.Hours)
        {
            var pairs = (int)Math.Ceiling(hours * nodes / NodeHoursPerRun / 2);
            var forMs = (long)(hours * 3_600_000 / pairs / 2);
            List<MemberTrouble>[] done = [[], []];

            // Alternate loss and starvation runs, so that both are equally covered whenever the command ends.
            InParallel(plan, Enumerable.Range(0, 2 * pairs).Select(i => (Func<bool>)(() =>
            {
                if (watch.Elapsed >= plan.Limit) return false;
                var options = new MemberSimOptions(nodes, plan.Seed + (ulong)(i / 2));
                var (run, failure) = Try(
                    () => i % 2 == 0 ? MemberMeasurements.Loss(options, Loss, forMs) : MemberMeasurements.Starvation(options, StarvedShare, forMs));
                lock (done)
                {
                    if (run is not null) done[i % 2].Add(run);
                    if (run is not { HealthyRemoved: 0, ConvergedSeconds: not null }) failures++;
                    Line(
                        output,
                        $"{Troubles[i % 2]}, {nodes} nodes, seed {options.Seed}: {(run is null ? failure : Summary([run]))}; all: ",
                        $"{Summary([.. done[0], .. done[1]])}, {watch.Elapsed.TotalMinutes:F1} minutes");
                }

                return true;
            })));
            for (var trouble = 0; trouble < done.Length; trouble++)
                if (done[trouble].Count > 0) sums.Add((Troubles[trouble], MemberTrouble.Sum(done[trouble])));
        }

        Line(output, $"");
        TroubleHead(output);
        foreach (var (trouble, sum) in sums) TroubleLine(output, trouble, sum);
        Line(output, $"");
        Line(output, $"{watch.Elapsed.TotalMinutes:F1} minutes, {Environment.CpuUsage.TotalTime.TotalMinutes:F1} of a processor");
        return failures > 0 ? 1 : 0;
    }

    static string Summary(List<MemberTrouble> runs) => string.Create(CultureInfo.InvariantCulture,
        $"{runs.Sum(r => r.VirtualSeconds) / 3600:0.###} h, {runs.Sum(r => r.HealthyRemoved)} healthy removed, {runs.Sum(r => r.RunningRemoved)} "
            + $"running removed, {runs.Sum(r => r.Accusations)} false verdicts, {runs.Count(r => r.ConvergedSeconds is null)} not healed");

    static (T? Result, string? Failure) Try<T>(Func<T> run)
    {
        try
        {
            return (run(), null);
        }
        catch (InvariantViolationException e)
        {
            return (default, e.Message);
        }
    }

    static int Swarm(MembersPlan plan, TextWriter output)
    {
        var runs = InParallel(plan, Enumerable.Range(0, plan.Swarm).Select(i => new Func<(ulong Trace, string? Failure)>(
            () => Try(() => MemberSwarm.Run(plan.Seed + (ulong)i).World.Trace.Hash))));
        for (var i = 0; i < runs.Length; i++)
            if (runs[i].Failure is { } failure) Line(output, $"--swarm 1 --seed {plan.Seed + (ulong)i}: {failure}");

        // If this hash is the same before and after a code change, the change did not affect behavior.
        var traces = runs.Aggregate(0UL, (all, run) => all ^ run.Trace);
        var failed = runs.Count(r => r.Failure is not null);
        Line(output, $"{plan.Swarm} seeds from {plan.Seed}: {failed} failed; traces {traces:x16}");
        return failed > 0 ? 1 : 0;
    }

    /// <summary>Executes runs in parallel. Each run is single-threaded and independent of the others.</summary>
    static T[] InParallel<T>(MembersPlan plan, IEnumerable<Func<T>> runs)
    {
        var all = runs.ToArray();
        var results = new T[all.Length];
        var next = -1;
        var workers = Enumerable.Range(0, Math.Min(plan.Workers, all.Length)).Select(_ => Task.Factory.StartNew(() =>
        {
            for (var i = Interlocked.Increment(ref next); i < all.Length; i = Interlocked.Increment(ref next)) results[i] = all[i]();
        }, TaskCreationOptions.LongRunning)).ToArray();
        Task.WaitAll(workers);
        return results;
    }

    static void TroubleHead(TextWriter output)
    {
        Line(
            output,
            $"| trouble | nodes | virtual h | false verdicts | falsely shown | healthy removed | running removed | bytes per node and round | ",
            $"all equal after, s |");
        Line(output, $"|---|---|---|---|---|---|---|---|---|");
    }

    static void TroubleLine(TextWriter output, string name, MemberTrouble t)
    {
        var converged = t.ConvergedSeconds?.ToString("F2", CultureInfo.InvariantCulture) ?? "not within 60";
        Line(
            output,
            $"| {name} | {t.Nodes} | {t.VirtualSeconds / 3600:0.###} | {t.Accusations} | {t.Shown} | {t.HealthyRemoved} | {t.RunningRemoved} | ",
            $"{t.BytesPerRound:F0} | {converged} |");
    }

    static void Write(string folder, IReadOnlyList<MemberScale> scales, List<MemberTrouble> losses, List<MemberTrouble> starvations)
    {
        Directory.CreateDirectory(folder);
        string[] labels = [.. scales.Select(s => s.Nodes.ToString(CultureInfo.InvariantCulture))];
        File.WriteAllText(
            Path.Combine(folder, "members-convergence.svg"),
            LineChart.Svg("A change is in every table, by cluster size", "gossip rounds of 200 ms", labels,
        [
            new("view, median", [.. scales.Select(s => Median(s.ViewRounds))]),
            new("view, most", [.. scales.Select(s => s.ViewRounds.Max())]),
            new("own words, median", [.. scales.Select(s => Median(s.WordRounds))]),
            new("own words, most", [.. scales.Select(s => s.WordRounds.Max())]),
        ]));
        File.WriteAllText(
            Path.Combine(folder, "members-detection.svg"),
            LineChart.Svg("A crash is Unreachable in every table, by cluster size", "seconds", labels,
        [
            new("median", [.. scales.Select(s => Median(s.DetectionSeconds))]),
            new("most", [.. scales.Select(s => s.DetectionSeconds.Max())]),
        ]));
        File.WriteAllText(
            Path.Combine(folder, "members-false-positives.svg"),
            LineChart.Svg("False verdicts of Unreachable, by cluster size", "per node and hour", labels,
        [
            new("20 % loss", [.. losses.Select(PerNodeAndHour)]),
            new("5 % starved", [.. starvations.Select(PerNodeAndHour)]),
        ]));
    }

    static double PerNodeAndHour(MemberTrouble trouble) => trouble.Accusations / (double)trouble.Nodes / (trouble.VirtualSeconds / 3600);

    static double Median(IReadOnlyList<double> values) => values.Order().ElementAt(values.Count / 2);

    static void Line(TextWriter output, params FormattableString[] parts)
    {
        output.WriteLine(string.Concat(parts.Select(FormattableString.Invariant)));
        output.Flush();
    }
}
