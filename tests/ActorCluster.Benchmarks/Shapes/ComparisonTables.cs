using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Systems;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>Builds the parts that the reports of every <see cref="Comparison"/> share.</summary>
static class ComparisonTables
{
    public static string[] Preface(string conditions, Schedule schedule) =>
    [
        conditions,
        $"Calls per second with three processes each; {schedule.Text}",
        "The systems take turns, and a ratio is the median of the ratios of paired runs.",
        $"Runtime settings of this build's nodes and of the load generator: {ServerHost.RuntimeSettings}",
        "A peer's servers have .NET's defaults instead of the settings that the package ActorCluster.Server adds.",
    ];

    /// <summary>Returns a throughput table for each optional system that was measured.</summary>
    public static IEnumerable<Report> OtherSystems(IReadOnlyList<RowRuns> rows)
    {
        var systems = SystemsOf(rows);
        if (systems.Contains(Comparison.Baseline) && systems.Contains(Comparison.Ours))
            yield return Throughput(rows, Comparison.Ours, Comparison.Baseline);
        if (systems.Contains(Comparison.Secret) && systems.Contains(Comparison.Ours))
            yield return Throughput(rows, Comparison.Secret, Comparison.Ours);
        var peer = systems.Contains(Comparison.Peer) ? Comparison.Peer : Comparison.Ours;
        foreach (var variant in systems.Intersect([Comparison.Disk, Comparison.LeaseReads]))
            if (systems.Contains(peer)) yield return Throughput(rows, variant, peer);
    }

    public static Report Costs(IReadOnlyList<RowRuns> rows) => new(
        [$"Cost per call ({string.Join("; ", SystemsOf(rows))}). Server figures are sums over all of a system's servers, including its database."],
        ["Row", "Server CPU, µs", "Client CPU, µs", "Server allocations, bytes", "Client allocations, bytes", "Log, bytes"],
        [.. rows.Select(Costs)]);

    /// <summary>Returns the cells for the rates of two systems and for the range of their ratios.</summary>
    public static string[] Rates(RowRuns row, string system, string peer) =>
        [Cells.Number(row.Median(system)?.PerSecond), Cells.Number(row.Median(peer)?.PerSecond), row.RatioRange(system, peer)];

    public static Report Throughput(IReadOnlyList<RowRuns> rows, string system, string peer) => new(
        [$"Calls per second of {system} and {peer}"],
        ["Row", system, peer, "Range of ratios", "Ratio", "Ratio of server CPU"],
        [
            .. rows.Select(string[] (row) =>
                [row.Name, .. Rates(row, system, peer), Cells.Ratio(row.Ratio(system, peer)), Cells.Ratio(row.CpuRatio(system, peer))]),
        ]);

    static string[] SystemsOf(IReadOnlyList<RowRuns> rows) => [.. rows.SelectMany(row => row.Systems).Distinct()];

    static string[] Costs(RowRuns row)
    {
        return
        [
            row.Name, Each(cost => cost.Servers.CpuMicros), Each(cost => cost.Client.CpuMicros),
            Each(cost => Math.Round(cost.Servers.AllocatedBytes)), Each(cost => Math.Round(cost.Client.AllocatedBytes)),
            Each(cost => Math.Round(cost.Servers.LogBytes)),
        ];

        string Each(Func<CallCost, double> figure) => string.Join("; ", row.Systems.Select(system => Cells.Number(figure(row.Median(system)!))));
    }
}
