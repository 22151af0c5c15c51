namespace ActorCluster.Benchmarks.Calls;

/// <summary>Measures the same rows on running systems in turn, so that a change in the machine's speed affects all of them.</summary>
static class AlternatingRuns
{
    /// <summary>Warms up, measures, and verifies the stored data. Each system has one load per row, in the same order.</summary>
    public static async Task<RowRuns[]> MeasureAsync(
        IReadOnlyList<(CallMeter Meter, IReadOnlyList<CallLoad> Loads)> systems, int runs, CancellationToken ct)
    {
        if (systems.Count == 0) return [];
        foreach (var (meter, loads) in systems) await meter.WarmUpAsync(loads, ct);
        RowRuns[] rows = [.. systems[0].Loads.Select(load => new RowRuns(load.Name))];
        for (var run = 1; run <= runs; run++)
        {
            // Every second run reverses the order, so that no system always follows another's background work on the same row.
            var order = run % 2 == 1 ? systems : systems.Reverse();
            for (var row = 0; row < rows.Length; row++)
            {
                foreach (var (meter, loads) in order) rows[row].Add(meter.SystemName, await meter.RunAsync(loads[row], run, ct));
            }
        }

        foreach (var load in systems.SelectMany(system => system.Loads)) await load.VerifyAsync();
        return rows;
    }
}
