namespace EdgeControlPlane;

/// <summary>
/// Keeps the collector's background thread alive while there is work. .NET 10 ends it after 20 s without a full collection (seen on 10.0.12). If its
/// successor is slow to start, the next one stops the process, here for 200 to 400 ms (https://github.com/dotnet/runtime/pull/119383).
/// </summary>
public sealed class BackgroundCollections(TimeProvider time) : BackgroundService
{
    /// <summary>Two looks are less than those 20 s.</summary>
    static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(9);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var (all, full) = (GC.CollectionCount(0), GC.CollectionCount(2));
            await Task.Delay(LookEvery, time, stoppingToken);
            if (GC.CollectionCount(0) == all || GC.CollectionCount(2) != full) continue;
            GC.Collect(2, GCCollectionMode.Forced, blocking: false);
            await Task.Delay(LookEvery, time, stoppingToken);
        }
    }
}
