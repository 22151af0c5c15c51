using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Snapshots;

/// <summary>The settings for sending and receiving snapshots, shared by all groups of a node.</summary>
public sealed record SnapshotOptions
{
    /// <summary>The content bytes per chunk, at most <see cref="RaftLimits.SnapshotChunkBytes"/>.</summary>
    public int ChunkBytes { get; init; } = 256 * 1024;

    /// <summary>The maximum content bytes that the node sends per second, or 0 for no limit.</summary>
    public long BytesPerSecond { get; init; } = 32 * 1024 * 1024;

    /// <summary>The maximum number of snapshots that the node sends concurrently. Further transfers wait.</summary>
    public int MaxSent { get; init; } = 2;

    /// <summary>The maximum number of snapshots that the node receives concurrently. Further senders get a Busy response and retry later.</summary>
    public int MaxReceived { get; init; } = 2;

    /// <summary>The size of the largest snapshot that the node accepts.</summary>
    public long MaxBytes { get; init; } = 64L * 1024 * 1024 * 1024;

    /// <summary>The delay before a sender retries a transfer that was rejected or interrupted by a broken connection.</summary>
    public TimeSpan Retry { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a partially received snapshot is kept so that its sender can resume the transfer.</summary>
    public TimeSpan KeepHalf { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The file system on which incoming snapshots are assembled.</summary>
    public IFileSystem ScratchFiles { get; init; } = OsFileSystem.Instance;

    /// <summary>The directory in which incoming snapshots are assembled. The scratch files do not outlive the process.</summary>
    public string ScratchDirectory { get; init; } = Path.GetTempPath();
}
