using ActorCluster.Client.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Keeps the garbage collector's background thread alive while the process is busy. .NET 10 ends that thread after 20 s without a full collection
/// (seen on 10.0.12). If its replacement is slow to start, the next full collection blocks the process until it is done
/// (https://github.com/dotnet/runtime/pull/119383).
/// </summary>
sealed class BackgroundCollections(IOptions<ActorClusterOptions> options, HostClock clock) : BackgroundService
{
    /// <summary>The check interval. Two intervals are shorter than the 20 s limit.</summary>
    static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(9);

    /// <summary>
    /// Returns whether to start a full collection, given the previous and the current collection counts. An idle process needs none.
    /// </summary>
    internal static bool IsDue((int All, int Full) before, (int All, int Full) now) => now.All > before.All && now.Full == before.Full;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (options.Value.BackgroundCollections)
        {
            var before = Count();
            await Task.Delay(LookEvery, clock.Time, stoppingToken).ConfigureAwait(false);
            if (!IsDue(before, Count())) continue;
            GC.Collect(2, GCCollectionMode.Forced, blocking: false);
            await Task.Delay(LookEvery, clock.Time, stoppingToken).ConfigureAwait(false);
        }
    }

    static (int All, int Full) Count() => (GC.CollectionCount(0), GC.CollectionCount(2));
}
