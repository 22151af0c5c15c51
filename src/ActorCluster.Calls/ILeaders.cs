using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>
/// This process's cache of the partition map and the partition leaders. It is not authoritative: a node that cannot serve a request says so, and the
/// next attempt looks the leader up again. Implementations are thread-safe.
/// </summary>
interface ILeaders
{
    /// <summary>Finds the partition that holds a key, and waits for a partition map if that can help.</summary>
    /// <returns>The partition's id, or the reason why this process accepts no requests (<c>NotExecuted</c>).</returns>
    ValueTask<(uint Partition, Failure? Failure)> FindAsync(string key, CancellationToken ct);

    /// <summary>Returns all partitions in hash order, for requests that go to every partition.</summary>
    ValueTask<(IReadOnlyList<PartitionRange> Partitions, Failure? Failure)> AllAsync(CancellationToken ct) =>
        ValueTask.FromResult<(IReadOnlyList<PartitionRange>, Failure?)>(
            ([], Failures.NotExecuted(ErrorCode.InvalidArgument, "this caller supports only requests to a single partition")));

    /// <summary>Returns the address of the node for the next attempt, or null if none is known.</summary>
    /// <param name="partition">The partition, as returned by <see cref="FindAsync"/>.</param>
    /// <param name="isRead">Whether any replica can serve the request.</param>
    /// <param name="attempt">The zero-based attempt number, so that retries do not always go to the same failing node.</param>
    string? Whom(uint partition, bool isRead, int attempt);

    /// <summary>Reports that a node does not lead the partition or did not respond. The failure may name the leader.</summary>
    void Refused(uint partition, string address, Failure failure);

    /// <summary>Returns a task that completes when this process learns of a leader of the partition. It may never complete.</summary>
    Task HearAsync(uint partition);

    /// <summary>Returns whether a merge is known to have ended a partition, so that its keys belong to another one.</summary>
    bool HasEnded(uint partition) => false;
}

/// <summary>A partition and its hash range. Both bounds are inclusive.</summary>
readonly record struct PartitionRange(uint Partition, ulong FirstHash, ulong LastHash)
{
    /// <summary>Gets the node that a request for the leader would have gone to when the range was listed, or null. It is only a hint.</summary>
    public string? Leader { get; init; }

    /// <summary>Computes the ranges of partitions from their first hashes, which must be in order.</summary>
    public static IReadOnlyList<PartitionRange> Of(int count, Func<int, (uint Partition, ulong FirstHash)> at, ILeaders leaders)
    {
        var ranges = new PartitionRange[count];
        for (var i = 0; i < count; i++)
        {
            var (partition, first) = at(i);
            var last = i + 1 < count ? at(i + 1).FirstHash - 1 : ulong.MaxValue;
            ranges[i] = new(partition, first, last) { Leader = leaders.Whom(partition, isRead: false, attempt: 0) };
        }

        return ranges;
    }
}
