using ActorCluster.Benchmarks.Calls;
using ActorCluster.Client.Backups;

namespace ActorCluster.Benchmarks.Backups;

/// <summary>
/// Isolates the cost of verification, which a node cannot turn off. This process replays it on the archive that a load has left, while the nodes
/// are idle. The load saturates the processors, so a share of the nodes' CPU time is a share of their throughput.
/// </summary>
static class VerificationCost
{
    const double RequiredPercent = 5;

    /// <summary>The verifier's usual budget.</summary>
    const double BytesPerSecond = 2 * 1024 * 1024;

    static readonly TimeSpan Duration = TimeSpan.FromSeconds(2);

    public static string[] Columns =>
        ["Load", "Nodes' CPU, ms per interval", "Point, KiB", "One pass, CPU ms", "Share, %", "At the full budget, %", "Required", "Met"];

    /// <param name="load">The name of the load.</param>
    /// <param name="folder">The archive.</param>
    /// <param name="nodesCpu">The CPU time that all nodes used under the load, in one interval of the backup.</param>
    /// <param name="interval">That interval.</param>
    /// <param name="ct">Cancels the measurement.</param>
    public static async Task<string[]> MeasureAsync(string load, string folder, TimeSpan nodesCpu, TimeSpan interval, CancellationToken ct)
    {
        var archive = new Archive(new BackupFolder(folder));
        var point = await archive.PointAtAsync(at: null, ct);
        await PassAsync();
        var pass = await PassAsync();

        // An interval has one pass, and reads back its new files. Those are at most a full copy and an increment of the same size.
        var readBack = 2 * pass;
        var passesInBudget = Math.Max(1, BytesPerSecond * interval.TotalSeconds / point.Bytes());
        var (share, atBudget) = (100 * ((pass + readBack) / nodesCpu), 100 * (((passesInBudget * pass) + readBack) / nodesCpu));
        return
        [
            load, Cells.Number(nodesCpu.TotalMilliseconds), Cells.Number(point.Bytes() / 1024.0), Cells.Number(pass.TotalMilliseconds),
            Cells.Ratio(share), .. Cells.AtMost(atBudget, RequiredPercent),
        ];

        async Task<TimeSpan> PassAsync()
        {
            var (began, cpu, passes) = (TimeProvider.System.GetTimestamp(), Environment.CpuUsage.TotalTime, 0);
            for (; TimeProvider.System.GetElapsedTime(began) < Duration; passes++)
            {
                foreach (var group in LayerGroup.Of(point.Layers()))
                    if (await group.FindDamageAsync(archive.Place.ReadAsync, ct) is [var damage, ..]) throw new InvalidDataException(damage.Problem);
            }

            return (Environment.CpuUsage.TotalTime - cpu) / passes;
        }
    }
}
