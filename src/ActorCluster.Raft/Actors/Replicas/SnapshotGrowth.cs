using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Actors.Replicas;

/// <summary>Owns the size of the newest snapshot and of what was applied since: whether the log has outgrown it.</summary>
sealed class SnapshotGrowth(RaftOptions options, SnapshotMeta? newest, GroupId group, NodeUid self)
{
    /// <summary>No snapshot is taken early with fewer entries.</summary>
    const int FewEntries = 2_000;

    long _bytes;

    /// <summary>
    /// The first snapshot comes so many entries early. Under an even load all replicas of a cluster would else take theirs in the same seconds, each time.
    /// </summary>
    long _early = options.SnapshotEntries > FewEntries
        ? (long)(StableHash.Of($"{group.Value} {self.Value}") % (ulong)(options.SnapshotEntries - FewEntries))
        : 0;

    /// <summary>What had to be written for the newest snapshot: its files were there, but for what is new in them.</summary>
    long _written = (long)(newest?.SizeBytes ?? 0);

    /// <summary>Of the newest snapshot, with its files.</summary>
    public long SnapshotBytes { get; private set; } = BytesOf(newest);

    /// <summary>Applied since.</summary>
    public long Entries { get; private set; }

    public bool HasOutgrown(int times) =>
        Entries + _early >= (long)times * options.SnapshotEntries || _bytes >= times * Math.Max(options.SnapshotBytes, _written);

    public void Add(Entry applied)
    {
        _bytes += applied.Payload.Length;
        Entries++;
    }

    /// <summary>A snapshot has all that was applied.</summary>
    public void Restart() => (_bytes, Entries, _early) = (0, 0, 0);

    public void Measure(SnapshotMeta newest) => (SnapshotBytes, _written) = (BytesOf(newest), (long)newest.SizeBytes);

    public static long BytesOf(SnapshotMeta? snapshot) => (long)((snapshot?.SizeBytes ?? 0) + (snapshot?.FilesBytes ?? 0));

    /// <summary>A snapshot was given up: another is due as soon as one may be taken.</summary>
    public void BecomeDue() => Entries = options.SnapshotEntries;
}
