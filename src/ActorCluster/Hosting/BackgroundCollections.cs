using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Keeps the collector's background thread alive while there is work. .NET 10 ends it after 20 s without a full collection (seen on 10.0.12). If its
/// successor is slow to start, the next one stops the process until it is done (https://github.com/dotnet/runtime/pull/119383).
/// </summary>
sealed class BackgroundCollections(IOptions<ActorClusterOptions> options, TimeProvider? time = null) : BackgroundService
{
    /// <summary>Two looks are less than those 20 s.</summary>
    static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(9);

    /// <summary>Whether one is to be started, by the collections that had been at the last look and now. A process that is idle is left alone.</summary>
    internal static bool IsDue((int All, int Full) before, (int All, int Full) now) => now.All > before.All && now.Full == before.Full;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (options.Value.BackgroundCollections)
        {
            var before = Count();
            await Task.Delay(LookEvery, time ?? TimeProvider.System, stoppingToken).ConfigureAwait(false);
            if (!IsDue(before, Count())) continue;
            GC.Collect(2, GCCollectionMode.Forced, blocking: false);
            await Task.Delay(LookEvery, time ?? TimeProvider.System, stoppingToken).ConfigureAwait(false);
        }
    }

    static (int All, int Full) Count() => (GC.CollectionCount(0), GC.CollectionCount(2));
}
