using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Raft.Replicas;

/// <summary>Tracks the size of the latest snapshot and of the entries applied since, to determine when the next snapshot is due.</summary>
sealed class SnapshotGrowth(RaftOptions options, SnapshotMeta? newest, GroupId group, NodeUid self, ISizedState? state = null)
{
    /// <summary>The minimum number of entries before an early snapshot.</summary>
    const int FewEntries = 2_000;

    /// <summary>
    /// The size of the entries, in thousandths of the snapshot's size, from which a new snapshot is worth its cost. A lower share writes more: at
    /// an eighth, snapshots take eight times the payloads of the log. A higher one lengthens a start by half, because replaying a small write
    /// costs more than reading its bytes. The share differs between replicas, so that they do not take their snapshots together.
    /// </summary>
    readonly long _logShare = 125 + (long)(StableHash.Of($"{self.Value} {group.Value}") % 10);

    long _bytes;
    bool _isOverdue;

    /// <summary>
    /// The number of entries by which the first snapshot is taken early. Without this offset, all replicas in an evenly loaded cluster would take
    /// every snapshot within the same few seconds.
    /// </summary>
    long _early = options.SnapshotEntries > FewEntries
        ? (long)(StableHash.Of($"{group.Value} {self.Value}") % (ulong)(options.SnapshotEntries - FewEntries))
        : 0;

    /// <summary>
    /// The number of bytes written for the latest snapshot. This excludes its files, which already existed except for their new content.
    /// </summary>
    long _written = (long)(newest?.SizeBytes ?? 0);

    /// <summary>Gets the size of the latest snapshot, including its files.</summary>
    public long SnapshotBytes { get; private set; } = BytesOf(newest);

    /// <summary>Gets the number of entries applied since the latest snapshot.</summary>
    public long Entries { get; private set; }

    public bool HasOutgrown(int times) =>
        (Entries + _early >= (long)times * options.SnapshotEntries && IsWorthItsCost(times))
        || _bytes >= times * Math.Max(options.SnapshotBytes, _written);

    public void Add(Entry applied, int commands = 1)
    {
        _bytes += applied.Payload.Length;
        Entries += commands;
    }

    /// <summary>Resets the counters when a snapshot covers all applied entries.</summary>
    public void Restart() => (_bytes, Entries, _early, _isOverdue) = (0, 0, 0, false);

    public void Measure(SnapshotMeta newest) => (SnapshotBytes, _written) = (BytesOf(newest), (long)newest.SizeBytes);

    public static long BytesOf(SnapshotMeta? snapshot) => (long)((snapshot?.SizeBytes ?? 0) + (snapshot?.FilesBytes ?? 0));

    /// <summary>Makes the next snapshot due as soon as one is allowed. Called when a snapshot was abandoned.</summary>
    public void BecomeDue() => (Entries, _isOverdue) = (options.SnapshotEntries, true);

    /// <summary>After deletions, the next snapshot is smaller than the latest, which every start would still have to read.</summary>
    bool IsWorthItsCost(int times) => options.HasFixedSnapshotEntries || _isOverdue
        || _bytes * 1000 >= times * _logShare * Math.Min(_written, state?.Bytes ?? long.MaxValue);
}
