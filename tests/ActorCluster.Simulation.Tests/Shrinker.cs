using System.Text.RegularExpressions;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// Shrinks a failing run by removing nemesis moves, nodes, groups, clients, operations, time and network faults for as long as the same kind of
/// failure occurs. The search is greedy (Zeller and Hildebrandt, 2002, applied to options instead of input). Any reduction shifts the whole schedule,
/// so each smaller form is tried with several seeds.
/// </summary>
static partial class Shrinker
{
    const ulong SeedsPerForm = 4;
    const long LeastSafetyMicros = 100_000;

    /// <param name="failed">A failed run.</param>
    /// <param name="maxRuns">The maximum number of runs to try.</param>
    /// <param name="isOver">Returns whether to stop with the current result.</param>
    /// <returns>
    /// The smallest run found that fails in the same way, or the given run if there is none. No accepted reduction increases the number of steps.
    /// </returns>
    public static SimReport Shrink(SimReport failed, int maxRuns = 500, Func<bool>? isOver = null)
    {
        var kind = KindOf(failed);
        var smallest = failed;
        var runs = 0;
        var position = 0;
        while (FindSmaller() is { } smaller) smallest = smaller;
        return smallest;

        SimReport? FindSmaller()
        {
            // Resume at the previous position, because a reduction that did not help the larger run rarely helps the smaller one.
            var forms = SmallerCandidates(smallest.Options).ToList();
            for (var tried = 0; tried < forms.Count; tried++, position++)
            {
                var form = forms[position % forms.Count];
                for (var seed = 0UL; seed < SeedsPerForm; seed++)
                {
                    if (runs++ >= maxRuns || isOver?.Invoke() == true) return null;
                    var report = GroupSimulation.Run(form with { Seed = form.Seed + seed });
                    if (!report.Ok && report.Steps <= smallest.Steps && KindOf(report) == kind) return report;
                }
            }

            return null;
        }
    }

    /// <summary>Returns the kind of a failure, without the names, numbers and locations that differ between runs that fail in the same way.</summary>
    public static string KindOf(SimReport failed) =>
        failed.Failure is { } failure
            ? Particulars().Replace(failure.Split('\n')[0].Split('{')[0], "#")
            : throw new ArgumentException("the run did not fail", nameof(failed));

    /// <summary>Returns forms that each reduce one option, largest reductions first.</summary>
    static IEnumerable<SwarmOptions> SmallerCandidates(SwarmOptions options)
    {
        if (options.MinCoreSteps > 0) yield return options with { MinCoreSteps = 0 };
        if (options.SafetyMicros / 2 >= LeastSafetyMicros) yield return options with { SafetyMicros = options.SafetyMicros / 2 };
        foreach (var groups in Less(options.Groups, least: 1)) yield return options with { Groups = groups };
        foreach (var nodes in Less(options.Nodes, least: 1)) yield return options with { Nodes = nodes, Voters = Math.Min(options.Voters, nodes) };
        foreach (var clients in Less(options.Clients, least: 1)) yield return options with { Clients = clients };
        foreach (var operations in Less(options.OperationsPerClient, least: 1)) yield return options with { OperationsPerClient = operations };
        foreach (var keys in Less(options.Keys, least: 1)) yield return options with { Keys = keys };
        foreach (var count in Less(options.Moves.Count, least: 0))
        {
            yield return options with { Moves = [.. options.Moves.Take(count)] };
            yield return options with { Moves = [.. options.Moves.TakeLast(count)] };
        }

        foreach (var move in options.Moves) yield return options with { Moves = [.. options.Moves.Where(m => m != move)] };
        if (options.Network.Loss > 0) yield return options with { Network = options.Network with { Loss = 0 } };
        if (options.Network.Duplicate > 0) yield return options with { Network = options.Network with { Duplicate = 0 } };
        if (options.Network.Straggle > 0) yield return options with { Network = options.Network with { Straggle = 0 } };
        if (options.ClockSkew > 0) yield return options with { ClockSkew = 0 };
        if (options.SnapshotEntries > 0) yield return options with { SnapshotEntries = 0 };
        if (options.KeepTailEntries > 0) yield return options with { KeepTailEntries = 0 };
        if (options.ShortReads > 0) yield return options with { ShortReads = 0 };
        if (options.SleepAfterTicks > 0) yield return options with { SleepAfterTicks = 0 };
        if (options.QuietEveryMicros > 0) yield return options with { QuietEveryMicros = 0, QuietMicros = 0 };
        if (options.ClientsWithoutSession > 0) yield return options with { ClientsWithoutSession = 0 };
    }

    static IEnumerable<int> Less(int value, int least) =>
        new[] { least, (least + value) / 2, value - 1 }.Where(v => v >= least && v < value).Distinct();

    [GeneratedRegex(@"\b[ck]?[0-9a-f]*[0-9][0-9a-f.]*\b")]
    private static partial Regex Particulars();
}
