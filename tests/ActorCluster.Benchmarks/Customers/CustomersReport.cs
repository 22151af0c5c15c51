using System.Text.Json;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Builds the tables of the <c>customers</c> command.</summary>
static class CustomersReport
{
    public static IEnumerable<Report> Of(string[] preface, CustomerSettings settings, int rate, IReadOnlyList<RowRuns> rows)
    {
        var latency = rows.SingleOrDefault(row => row.Name == CustomerRow.Latency.Name);
        RowRuns[] closedLoops = [.. rows.Where(row => row != latency)];
        string[] longTail = rows.Any(row => row.Name == CustomerRow.LongTail.Name)
            ? [$"The long tail has {Cells.Number(settings.LongTail)} customers, and each server a heap of {CustomerSettings.LongTailHeapMiB} MiB."]
            : [];
        yield return new(
            [.. preface, Describe(settings), .. longTail],
            ["Row", "Work", "ActorCluster", "Orleans", "Range of ratios", "Ratio", "Required", "Met"],
            [.. closedLoops.Select(row => Throughput(row, settings))]);
        foreach (var table in ComparisonTables.OtherSystems(closedLoops)) yield return table;
        if (latency is not null)
        {
            yield return new(
                [$"Latency of the mix at {Cells.Number(rate)} calls per second, from the time at which each call is due"],
                ["System", "Calls/s", "p50, ms", "p99, ms"],
                [.. latency.Systems.Select(system => Latency(system, latency.Median(system)!))]);
        }

        yield return ComparisonTables.Costs(rows);
    }

    static string Describe(CustomerSettings settings)
    {
        var sample = new CustomerState();
        sample.Fill(0);
        var bytes = Cells.Number(JsonSerializer.SerializeToUtf8Bytes(sample).Length);
        var types = settings.Style switch
        {
            StateStyle.Records => "immutable records",
            StateStyle.Classes => "mutable classes",
            _ => "immutable records next to unusual members",
        };
        var path = settings.UsesEndpoints ? "ASP.NET Core endpoints inside the servers" : "each system's .NET client";
        return $"{Cells.Number(CustomerData.Customers)} customers with {bytes} bytes of JSON in {types}; {CustomerLoad.Callers} callers use {path}";
    }

    static string[] Throughput(RowRuns runs, CustomerSettings settings)
    {
        var row = CustomerRow.Named(runs.Name);
        var verdict = Cells.AtLeast(runs.Ratio(Comparison.Ours, Comparison.Peer), settings.UsesEndpoints ? row.OfEndpoints : row.Required);
        return [row.Name, row.Text, .. ComparisonTables.Rates(runs, Comparison.Ours, Comparison.Peer), .. verdict];
    }

    static string[] Latency(string system, CallCost cost) => [system, Cells.Number(cost.PerSecond), Cells.Number(cost.P50), Cells.Number(cost.P99)];
}
