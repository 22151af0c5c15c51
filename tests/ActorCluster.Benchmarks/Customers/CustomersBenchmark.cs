using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Measures rows of the customer workload, and verifies the purchases afterward.</summary>
sealed class CustomersBenchmark(string directory, string[] systems, CustomerSettings settings, Schedule schedule, Action<string> progress)
{
    /// <inheritdoc cref="Comparison.BaselineProgram"/>
    public string? BaselineProgram { get; init; }

    /// <summary>Gets the calls per second of <see cref="CustomerRow.Latency"/>.</summary>
    public int Rate { get; init; }

    /// <summary>The cold row and the long tail need servers of their own. All other rows share theirs.</summary>
    public async Task<List<RowRuns>> RunAsync(IReadOnlyList<CustomerRow> rows, CancellationToken ct)
    {
        List<RowRuns> results = [];
        var ordinary = settings with { LongTail = 0 };
        if (rows.Except([CustomerRow.Cold, CustomerRow.LongTail]).ToArray() is [_, ..] warm)
            results.AddRange(await MeasureWarmAsync("warm", ordinary, warm, ct));
        if (rows.Contains(CustomerRow.Cold)) results.Add(await MeasureColdAsync(ordinary, ct));
        if (rows.Contains(CustomerRow.LongTail)) results.AddRange(await MeasureWarmAsync("long-tail", settings, [CustomerRow.LongTail], ct));
        return results;
    }

    async Task<RowRuns[]> MeasureWarmAsync(string folder, CustomerSettings customers, CustomerRow[] rows, CancellationToken ct)
    {
        List<CustomerLoad> loads = [];
        await using var comparison = NewComparison(folder, customers);
        try
        {
            var results = await comparison.MeasureAsync(systems, PrepareAsync, ct);
            foreach (var load in loads) await load.VerifyAsync(progress, ct);
            return results;
        }
        finally
        {
            foreach (var load in loads) load.Dispose();
        }

        async Task<IReadOnlyList<CallLoad>> PrepareAsync(IShapeSystem system, CallMeter meter)
        {
            var load = new CustomerLoad(system, customers, ct);
            loads.Add(load);
            await load.FillAsync(ct);
            return [.. rows.Select(row => load.Of(row, row == CustomerRow.Latency ? Rate : null))];
        }
    }

    async Task<RowRuns> MeasureColdAsync(CustomerSettings customers, CancellationToken ct)
    {
        var results = new RowRuns(CustomerRow.Cold.Name);
        for (var run = 1; run <= schedule.Runs; run++)
        {
            await using var comparison = NewComparison($"cold-{Cells.Number(run)}", customers);
            await comparison.RunAloneAsync(systems, async (system, meter) =>
            {
                using var load = new CustomerLoad(system, customers, ct);
                await load.FillAsync(ct);
                results.Add(system.Name, await meter.RunAsync(load.Of(CustomerRow.Cold), run, ct));
                await load.VerifyAsync(progress, ct);
            }, ct);
        }

        return results;
    }

    Comparison NewComparison(string folder, CustomerSettings customers) =>
        new(Path.Combine(directory, folder), schedule, progress) { Customers = customers, BaselineProgram = BaselineProgram };
}
