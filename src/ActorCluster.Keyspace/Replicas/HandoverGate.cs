using System.Collections.Concurrent;

namespace ActorCluster.Keyspace.Actors;

/// <summary>
/// Lets the calls that commit in several steps finish before a planned transfer of leadership, which would leave them half done. This class is
/// thread-safe.
/// </summary>
sealed class HandoverGate
{
    /// <summary>Stands for all partitions of the node.</summary>
    public const long AllPartitions = -1;

    /// <summary>How long a transfer waits for the calls. New calls are deferred for twice as long, in case the transfer does not happen.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(10);

    readonly ConcurrentDictionary<object, uint> _calls = new();
    readonly ConcurrentDictionary<long, long> _closedAt = new();

    public void Enter(object call, uint partition) => _calls[call] = partition;

    public void Leave(object call) => _calls.TryRemove(call, out _);

    /// <summary>Returns whether a new call should start at the partition's next leader instead.</summary>
    public bool IsClosed(long partition, TimeProvider time) =>
        (_closedAt.TryGetValue(partition, out var closedAt) && time.GetElapsedTime(closedAt) < 2 * LongestWait)
        || (partition != AllPartitions && IsClosed(AllPartitions, time));

    /// <summary>Defers new calls, and waits for those in progress. It completes synchronously if there are none.</summary>
    public async Task DrainAsync(long partition, TimeProvider time)
    {
        var began = _closedAt[partition] = time.GetTimestamp();
        while (_calls.Any(call => partition == AllPartitions || call.Value == partition) && time.GetElapsedTime(began) < LongestWait)
            await Task.Delay(CheckInterval, time).ConfigureAwait(false);
    }
}
