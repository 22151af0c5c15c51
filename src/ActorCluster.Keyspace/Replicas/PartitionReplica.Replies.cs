using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

// The replies that a partition stores for retries: their size, and their expiry while nothing is written.
sealed partial class PartitionReplica
{
    int _isPassingTime;

    /// <summary>Gets the estimated memory size of the replies to requests with idempotency keys, in bytes.</summary>
    public long IdempotencyBytes => machine.ReplyBytes.Idempotency;

    /// <summary>Gets the estimated memory size of all stored replies: those of idempotency keys, of handlers' requests and of sessions.</summary>
    public long ReplyBytes => IdempotencyBytes + machine.ReplyBytes.Nested + machine.ReplyBytes.Sessions;

    /// <summary>
    /// Gets the size that counts toward <see cref="KeyspaceOptions.MaxPartitionBytes"/>. No split relieves a partition of its idempotency records,
    /// so only the node's memory limits them.
    /// </summary>
    public long LimitedBytes => Bytes - IdempotencyBytes;

    /// <summary>Gets the size that counts toward a split. Stored replies expire within minutes, whereas a partition stays.</summary>
    public long DataBytes => Math.Max(0, StateBytes - ReplyBytes);

    /// <inheritdoc cref="IdempotencyTable.HasRuns"/>
    internal bool HasRuns => machine.Answered.HasRuns;

    /// <inheritdoc cref="IdempotencyTable.FindRun"/>
    internal KeyedRun? FindRun(SessionRef keyed) => machine.Answered.FindRun(keyed);

    /// <summary>
    /// Advances the partition's time through the log while it stores replies that expire, unless writes have done so. It is never rejected for lack
    /// of memory. Called on the leader; costs nothing while there are no such replies.
    /// </summary>
    internal async Task ExpireRepliesAsync(CancellationToken ct)
    {
        var (idempotency, nested, _) = machine.ReplyBytes;
        if (idempotency + nested == 0) return;

        // Each entry advances the replies' clocks by a limited step, so it takes many entries until they expire.
        var (nowMs, stepMs) = (NowMs, nested > 0 ? NestedRecords.MaxStepMs : IdempotencyTable.MaxStepMs);
        if (nowMs < TimeMs + (stepMs * 3 / 4) || Interlocked.Exchange(ref _isPassingTime, 1) != 0) return;
        try
        {
            // After a failure, the next check tries again.
            await ProposeWithIndexAsync(Commands.PassTime(clockMs: 0, nowMs), ct);
        }
        finally
        {
            Volatile.Write(ref _isPassingTime, 0);
        }
    }
}
