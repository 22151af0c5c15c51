using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Measures rows of the customer workload, and verifies the purchases afterward.</summary>
sealed class CustomersBenchmark(CustomerSettings settings, IReadOnlyList<CustomerRow> rows, int rate, Action<string> progress) : IDisposable
{
    readonly List<CustomerLoad> _loads = [];
    readonly RowRuns _cold = new(CustomerRow.Cold.Name);

    /// <inheritdoc cref="Comparison.BaselineProgram"/>
    public string? BaselineProgram { get; init; }

    public async Task<RowRuns[]> RunAsync(string directory, string[] systems, Schedule schedule, CancellationToken ct)
    {
        await using var comparison = new Comparison(directory, schedule, progress) { Customers = settings, BaselineProgram = BaselineProgram };
        var warm = await comparison.MeasureAsync(systems, (system, meter) => PrepareAsync(system, meter, ct), ct);
        foreach (var load in _loads) await load.VerifyAsync(progress, ct);
        return rows.Contains(CustomerRow.Cold) ? [.. warm, _cold] : warm;
    }

    public void Dispose()
    {
        foreach (var load in _loads) load.Dispose();
    }

    async Task<IReadOnlyList<CallLoad>> PrepareAsync(IShapeSystem system, CallMeter meter, CancellationToken ct)
    {
        var load = new CustomerLoad(system, settings, ct);
        _loads.Add(load);
        await load.FillAsync(ct);
        if (rows.Contains(CustomerRow.Cold)) _cold.Add(system.Name, await meter.RunAsync(load.Of(CustomerRow.Cold), run: 1, ct));
        return [.. rows.Where(row => row != CustomerRow.Cold).Select(row => load.Of(row, row == CustomerRow.Latency ? rate : null))];
    }
}
