using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft;

/// <summary>
/// Defines the byte limits that depend on each other, in the order in which an entry encounters them: a message carries it to a follower, its group
/// accepts it, the node's log queues and writes it, and a snapshot replaces it. <see cref="Check(LogWriterOptions)"/> asserts the relations between
/// the limits.
/// </summary>
static class RaftLimits
{
    /// <summary>The maximum size of an entry: a table request plus its session envelope.</summary>
    public const int EntryBytes = Limits.MaxTableRequestBytes + Limits.MaxKeyBytes;

    /// <summary>The maximum total size of the entries in one append message. A larger entry is sent alone.</summary>
    public const int AppendBytes = 1024 * 1024;

    /// <summary>The maximum size of the entries in flight to one follower. A window smaller than a message allows one message at a time.</summary>
    public const long InflightBytes = 8 * 1024 * 1024;

    /// <summary>The accepted payload size at which a group immediately submits its entries to the log.</summary>
    public const int TakenBytes = 1024 * 1024;

    /// <summary>
    /// The most that one group can still submit after the writer reports that it is full: the entries already accepted, one more message or entry,
    /// and their record overhead.
    /// </summary>
    public const long MostTakenBytes = 20 * TakenBytes;

    /// <summary>The queue size at which leaders stop accepting proposals.</summary>
    public const long CongestedBytes = 32 * 1024 * 1024;

    /// <summary>The capacity of the log writer's queue. Followers stop accepting entries at half of this size.</summary>
    public const long QueuedBytes = 512 * 1024 * 1024;

    /// <summary>The size limit for the writes that are combined into one log batch.</summary>
    public const long BatchBytes = 8 * 1024 * 1024;

    /// <summary>The batch size for rewriting entries.</summary>
    public const long RewriteBatchBytes = 64 * 1024 * 1024;

    /// <summary>The maximum size of a log batch, chosen so that its length fits in a signed 32-bit field with a margin.</summary>
    public const long LogBatchBytes = 1L << 30;

    /// <summary>The withdrawals of support that a node keeps, and that it remembers of each peer. Each takes about 32 bytes.</summary>
    public const int SupportWithdrawals = 4096;

    /// <summary>The maximum content size of a snapshot chunk that a receiver accepts.</summary>
    public const int SnapshotChunkBytes = 1024 * 1024;

    /// <summary>The maximum payload of an append message: either a full batch of entries or a single larger entry.</summary>
    const long MessageBytes = AppendBytes > EntryBytes ? AppendBytes : EntryBytes;

    /// <summary>
    /// Returns the upper bound of the log writer's queue. Each group can still submit its accepted entries when the queue is half full, so with many
    /// groups the bound can exceed the configured capacity.
    /// </summary>
    public static long QueueBound(LogWriterOptions options, int groups) =>
        Math.Max(options.MaxQueuedBytes, (options.MaxQueuedBytes / 2) + (groups * options.MostTakenBytes));

    /// <summary>Validates the limits. Called when a log writer starts, which is once per node.</summary>
    /// <exception cref="ArgumentException">Two limits are incompatible. The message names both.</exception>
    public static void Check(LogWriterOptions options)
    {
        AtMost(AppendBytes, "AppendBytes", InflightBytes, "InflightBytes", "appends would be sent one at a time");
        AtMost(
            TakenBytes + MessageBytes, "TakenBytes plus one message", MostTakenBytes, "MostTakenBytes",
            "a group could submit more bytes than are reserved for it");
        AtMost(
            options.CongestedBytes, "CongestedBytes", options.MaxQueuedBytes / 2, "half of MaxQueuedBytes",
            "leaders would accept proposals that followers reject");
        AtMost(
            options.MaxBatchBytes + options.MostTakenBytes, "MaxBatchBytes plus MostTakenBytes", LogBatchBytes, "LogBatchBytes",
            "the log would reject a batch");
        AtMost(
            RewriteBatchBytes + EntryBytes, "RewriteBatchBytes plus one entry", LogBatchBytes, "LogBatchBytes",
            "the log could not be rewritten");
        Check(new LinkOptions()); // nodes use the default frame sizes
    }

    /// <summary>Validates the frame limits, given that the last message in a frame can have the maximum message size.</summary>
    public static void Check(LinkOptions links) =>
        AtMost(
            links.FrameBytes + MessageBytes, "FrameBytes plus one append message", links.MaxFrameBytes, "MaxFrameBytes",
            "a follower would reject messages from its leader");

    /// <summary>Validates and returns the chunk size for sending snapshots.</summary>
    /// <exception cref="ArgumentException">The size is less than one byte, or more than a receiver accepts.</exception>
    public static int ChunkBytes(SnapshotOptions snapshots)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(snapshots.ChunkBytes, 1);
        AtMost(snapshots.ChunkBytes, "ChunkBytes", SnapshotChunkBytes, "SnapshotChunkBytes", "a receiver would reject the chunks");
        return snapshots.ChunkBytes;
    }

    static void AtMost(long value, string name, long limit, string limitName, string otherwise)
    {
        if (value > limit) throw new ArgumentException($"{name} ({value}) must be at most {limitName} ({limit}): otherwise {otherwise}");
    }
}
