namespace ActorCluster.Benchmarks.Calls;

/// <summary>The runs of one row on each system. The runs of two systems with the same index form a pair.</summary>
sealed class RowRuns(string name)
{
    readonly List<(string System, CallCost Cost)> _runs = [];

    public string Name => name;

    public IEnumerable<string> Systems => _runs.Select(run => run.System).Distinct();

    public void Add(string system, CallCost cost) => _runs.Add((system, cost));

    /// <summary>Returns the median of each figure, or null if the system was not measured.</summary>
    public CallCost? Median(string system) => Of(system) is [_, ..] costs ? CallCost.Median(costs) : null;

    /// <summary>Returns the median of the pairs' throughput ratios, or null if either system was not measured.</summary>
    public double? Ratio(string system, string peer) => Ratios(system, peer) is [_, ..] ratios ? CallCost.Median(ratios) : null;

    /// <summary>Returns the median of the pairs' ratios of server CPU time per call.</summary>
    public double CpuRatio(string system, string peer) =>
        CallCost.Median(Of(system).Zip(Of(peer), (own, other) => own.Servers.CpuMicros / other.Servers.CpuMicros));

    /// <summary>Returns a cell with the lowest and the highest of the pairs' throughput ratios.</summary>
    public string RatioRange(string system, string peer) =>
        Ratios(system, peer) is [_, ..] ratios ? $"{Cells.Ratio(ratios.Min())} to {Cells.Ratio(ratios.Max())}" : "-";

    double[] Ratios(string system, string peer) => [.. Of(system).Zip(Of(peer), (own, other) => own.PerSecond / other.PerSecond)];

    CallCost[] Of(string system) => [.. _runs.Where(run => run.System == system).Select(run => run.Cost)];
}
