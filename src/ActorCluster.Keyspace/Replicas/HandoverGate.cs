using System.Collections.Concurrent;
using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Actors;

/// <summary>
/// Lets the calls that await finish before a planned transfer of leadership, which would run them again or leave them half done. This class is
/// thread-safe.
/// </summary>
sealed class HandoverGate
{
    /// <summary>Stands for all partitions of the node.</summary>
    public const long AllPartitions = -1;

    /// <summary>How long a transfer waits for the calls. New calls are deferred for at most twice as long.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Activations learn of a transfer through several mailboxes, and must not start a call in the meantime.</summary>
    static readonly TimeSpan NotificationTime = TimeSpan.FromMilliseconds(200);

    readonly ConcurrentDictionary<object, uint> _calls = new();
    readonly ConcurrentDictionary<long, long> _closedAt = new();

    public void Enter(object call, uint partition) => _calls[call] = partition;

    public void Leave(object call) => _calls.TryRemove(call, out _);

    /// <summary>Returns whether a new call should start at the partition's next leader instead.</summary>
    public bool IsClosed(long partition, TimeProvider time) =>
        (_closedAt.TryGetValue(partition, out var closedAt) && time.GetElapsedTime(closedAt) < 2 * LongestWait)
        || (partition != AllPartitions && IsClosed(AllPartitions, time));

    /// <summary>Transfers the leadership of one partition to a node, after the calls in progress.</summary>
    public Task TransferAsync(PartitionReplica replica, NodeUid to, TimeProvider time) => RunAsync(replica.Partition.Id, time, async () =>
    {
        await replica.Group.TransferLeadershipAsync(to).ConfigureAwait(false);
        if (!replica.Group.Status.LeaderReady) await Task.Delay(NotificationTime, time).ConfigureAwait(false);
    });

    /// <summary>Waits for the calls in progress, and then runs a transfer. New calls are deferred until it has ended.</summary>
    public async Task RunAsync(long partition, TimeProvider time, Func<Task> transfer)
    {
        var began = _closedAt[partition] = time.GetTimestamp();
        while (_calls.Any(call => partition == AllPartitions || call.Value == partition) && time.GetElapsedTime(began) < LongestWait)
            await Task.Delay(CheckInterval, time).ConfigureAwait(false);
        await transfer().ConfigureAwait(false);
        _closedAt.TryRemove(KeyValuePair.Create(partition, began));
    }
}
