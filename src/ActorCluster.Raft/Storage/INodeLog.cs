using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// The node's single write-ahead log, shared by all its groups. It has one caller at a time: the writer thread or the simulation. Any exception from
/// <see cref="Append"/> or <see cref="Sync"/> is fatal. The node stops and nothing is retried, because a failed fsync may have dropped the pages that
/// it failed to write.
/// </summary>
interface INodeLog : IDisposable
{
    /// <summary>Gets the groups that were recovered when the log was opened.</summary>
    IReadOnlyList<RecoveredGroup> Recovered { get; }

    /// <summary>Writes a batch. The batch is not durable until the next <see cref="Sync"/> returns.</summary>
    /// <exception cref="DiskFullException">
    /// The reserved space is exhausted, and the disk has no more. This is the only non-fatal exception: no part of the batch was written, and the
    /// call can be retried.
    /// </exception>
    void Append(IReadOnlyList<LogWrite> batch);

    /// <summary>Makes everything appended so far durable, and deletes the files that no group needs anymore.</summary>
    void Sync();

    /// <summary>
    /// Syncs the log and records that all of it is durable, so that after an orderly stop the next start can distinguish corruption of the last batch
    /// from a torn tail.
    /// </summary>
    void Seal();

    /// <summary>
    /// Gets a value that indicates whether space for the next segment could not be reserved. The rest of the current segment then serves as the
    /// reserve for elections and in-flight writes. This property is thread-safe.
    /// </summary>
    bool IsShortOfSpace => false;

    /// <summary>Gets a value that indicates whether half of the reserve is used. This property is thread-safe.</summary>
    bool IsNearlyOutOfSpace => false;

    /// <summary>Retries reserving space after an earlier attempt failed.</summary>
    void Reserve()
    {
    }

    /// <summary>
    /// Returns the groups whose entries pin the oldest segments while the log is large. Each should take a snapshot now if it has applied anything
    /// since its last one. Called after every <see cref="Sync"/>; each result is returned only once.
    /// </summary>
    IReadOnlyList<GroupId> TakeLaggards() => [];

    /// <summary>Moves all live entries to a new segment, and deletes all other segments, including damaged ones.</summary>
    /// <param name="current">The groups that may have data. Any other one is about to be deleted, and its entries must not be moved.</param>
    /// <returns>False if another group has data, or if the disk is full. Nothing was changed.</returns>
    bool TryPurge(IReadOnlySet<GroupId> current) => false;

    /// <summary>Gets the size of the log on disk, for diagnostics. This property is thread-safe.</summary>
    long SizeBytes { get; }
}
