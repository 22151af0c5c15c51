using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>Builds the tables of the <c>shapes</c> command.</summary>
static class ShapesReport
{
    public static IEnumerable<Report> Of(string conditions, Schedule schedule, IReadOnlyList<RowRuns> rows)
    {
        yield return new(
            ComparisonTables.Preface(conditions, schedule),
            ["Row", "Work", "Grains", "Callers", "ActorCluster", "Orleans", "Ratio", "Required", "Met"],
            [.. rows.Select(row => Throughput(row, rows))]);
        foreach (var table in ComparisonTables.OtherSystems(rows)) yield return table;
        yield return ComparisonTables.Costs(rows);
    }

    static string[] Throughput(RowRuns row, IReadOnlyList<RowRuns> rows)
    {
        var shape = Shape.Named(row.Name);
        var (ours, orleans) = (row.Median(Comparison.Ours)?.PerSecond, row.Median(Comparison.Peer)?.PerSecond);
        var verdict = Cells.AtLeast(row.Ratio(Comparison.Ours, Comparison.Peer), shape.Required);
        if (shape.Baseline is { } baseline)
        {
            var slowdown = rows.FirstOrDefault(other => other.Name == baseline)?.Median(Comparison.Ours)?.PerSecond / ours;
            var own = Cells.AtMost(slowdown, Shape.MaxBaselineRatio);
            verdict = [verdict[0], $"{baseline} / this = {own[0]} {own[1]}", own[2]];
        }

        return [shape.Name, shape.Text, .. new double?[] { shape.Grains, shape.Callers, ours, orleans }.Select(Cells.Number), .. verdict];
    }
}
