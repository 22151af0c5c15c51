using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>
/// Collects the resolutions that no activation waits for, so that those of a partition share one command. If they are lost,
/// <see cref="GrainLockKeeper"/> resolves their locks. This class is thread-safe.
/// </summary>
/// <param name="time">The node's clock.</param>
/// <param name="propose">Proposes the resolutions of a partition.</param>
sealed class DeferredResolutions(TimeProvider time, Action<PartitionReplica, Resolutions> propose)
{
    /// <summary>The total size from which the resolutions no longer wait.</summary>
    const int MaxBytes = 64 * 1024;

    static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(20);

    readonly Lock _gate = new();
    Dictionary<PartitionReplica, Resolutions> _waiting = [];
    int _bytes;

    public void Add(PartitionReplica replica, Resolutions resolutions)
    {
        bool isFirst, isFull;
        lock (_gate)
        {
            isFirst = _waiting.Count == 0;
            if (!_waiting.TryGetValue(replica, out var batch)) _waiting[replica] = batch = new();
            batch.MergeFrom(resolutions);
            isFull = (_bytes += resolutions.CalculateSize()) >= MaxBytes;
        }

        if (isFull) Flush();
        else if (isFirst) Task.Delay(Delay, time).ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Flush);
    }

    void Flush()
    {
        Dictionary<PartitionReplica, Resolutions> due;
        lock (_gate) (due, _waiting, _bytes) = (_waiting, [], 0);
        foreach (var (replica, resolutions) in due) propose(replica, resolutions);
    }
}
