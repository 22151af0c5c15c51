using System.Globalization;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;

namespace ActorCluster.Benchmarks.Scale;

/// <summary>Estimates the number of nodes that a load needs, from the highest costs that were measured.</summary>
/// <remarks>A cluster that spends most of its time on heartbeats is left out, because that cost does not grow with the calls.</remarks>
/// <param name="results">The measured clusters.</param>
/// <param name="cores">The assumed number of cores of a node.</param>
/// <param name="gigabytes">The assumed amount of replicated data that a node can hold.</param>
sealed class CapacityModel(IReadOnlyList<ScaleResult> results, int cores, int gigabytes)
{
    const int Replicas = 3;
    const int MaxNodes = 100;
    const int MaxPartitions = 128;

    /// <summary>The share of a node's CPU that the steady load may use. The rest is for peaks, failover and the application's handlers.</summary>
    const double Utilization = 0.5;

    static readonly int[] Rates = [10_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000];
    static readonly int[] DataGigabytes = [10, 100, 500];
    static readonly int[] WritePercents = [10, 100];

    readonly double _writeMicros = results.Where(r => r.Partitions <= MaxPartitions).DefaultIfEmpty(results[0]).Max(r => r.WriteMicros);
    readonly double _readMicros = results.Where(r => r.Partitions <= MaxPartitions).DefaultIfEmpty(results[0]).Max(r => r.ReadMicros);

    public Report Report() => new(
        [
            string.Create(
                CultureInfo.InvariantCulture,
                $"Estimate, not a measurement: nodes of {cores} cores and {gigabytes} GB of data each, at {Utilization * 100:0}% CPU, "
                    + $"with {_writeMicros:N0} µs per write and {_readMicros:N0} µs per read"),
            $"Each cell gives the nodes for {string.Join(" and for ", WritePercents.Select(percent => $"{percent}%"))} writes.",
        ],
        ["Calls/s", .. DataGigabytes.Select(data => $"{data} GB of state")],
        [.. Rates.Select(rate => (string[])[Cells.Number(rate), .. DataGigabytes.Select(data => Cell(rate, data))])]);

    string Cell(int rate, int data) => string.Join("; ", WritePercents.Select(percent =>
        Nodes(rate * percent / 100.0, rate * (100 - percent) / 100.0, data) is var nodes and <= MaxNodes ? Cells.Number(nodes) : $"> {MaxNodes}"));

    /// <summary>Returns the nodes that the CPU or the data needs, whichever is more, plus one that may fail.</summary>
    double Nodes(double writes, double reads, double data)
    {
        var forCpu = ((writes * _writeMicros) + (reads * _readMicros)) / 1e6 / (cores * Utilization);
        return Math.Max(Replicas, Math.Ceiling(Math.Max(forCpu, Replicas * data / gigabytes)) + 1);
    }
}
