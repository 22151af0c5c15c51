namespace ActorCluster.Raft.Storage.Offline;

/// <summary>Describes the contents of a data directory, for operators and scripts. Uids are hexadecimal strings.</summary>
/// <param name="Directory">The data directory.</param>
/// <param name="InUse">Whether a running node holds the directory's lock, in which case the report may reflect a partial change.</param>
/// <param name="Segments">The log's files, oldest first.</param>
/// <param name="Groups">The state of each group in the log.</param>
/// <param name="Damages">The data that cannot be read.</param>
/// <param name="HasTornTail">Whether unsynced writes follow the last complete batch. The next start truncates them.</param>
sealed record StorageReport(
    string Directory,
    bool InUse,
    IReadOnlyList<SegmentReport> Segments,
    IReadOnlyList<GroupReport> Groups,
    IReadOnlyList<DamageReport> Damages,
    bool HasTornTail);

/// <param name="File">Name of the file.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Records">Records that can be read.</param>
/// <param name="Groups">Groups that have records in it.</param>
sealed record SegmentReport(string File, long Bytes, int Records, IReadOnlyList<ulong> Groups);

/// <param name="Id">The group.</param>
/// <param name="Name">The human-readable name of the group.</param>
/// <param name="Term">Current term.</param>
/// <param name="Vote">The node that it voted for in the current term, or an empty string if it did not vote.</param>
/// <param name="Commit">The last recorded commit index, which is only a hint.</param>
/// <param name="FirstIndex">The index of the first retained entry, or 0 if there is none.</param>
/// <param name="LastIndex">Where the log ends: the last entry, or the snapshot.</param>
/// <param name="LastTerm">Its term.</param>
/// <param name="EntryBytes">Payload bytes of the entries held.</param>
/// <param name="Terms">The terms of the entries, in order.</param>
/// <param name="Configs">The configurations: that of the snapshot or the first one, then those in the log.</param>
/// <param name="Snapshot">The newest snapshot; null when there is none.</param>
/// <param name="Suspicion">Why the replica is suspect or will be at the next start, or an empty string if it is not.</param>
/// <param name="ForcedRecovery">The note of a forced recovery (who, when and why), or an empty string if there was none.</param>
/// <param name="IsDiverged">Whether its state was found to differ from the majority's and has not matched since.</param>
sealed record GroupReport(
    ulong Id,
    string Name,
    ulong Term,
    string Vote,
    ulong Commit,
    ulong FirstIndex,
    ulong LastIndex,
    ulong LastTerm,
    long EntryBytes,
    IReadOnlyList<TermRange> Terms,
    IReadOnlyList<ConfigReport> Configs,
    SnapshotReport? Snapshot,
    string Suspicion,
    string ForcedRecovery,
    bool IsDiverged);

/// <summary>Entries of one term.</summary>
sealed record TermRange(ulong Term, ulong First, ulong Last);

/// <param name="Index">The index of the entry. For the first configuration, this is the snapshot's index or 0.</param>
/// <param name="Voters">The voters.</param>
/// <param name="OutgoingVoters">The previous voters, which also vote while the configuration is joint.</param>
/// <param name="Learners">The members that receive the log but do not vote.</param>
sealed record ConfigReport(ulong Index, IReadOnlyList<string> Voters, IReadOnlyList<string> OutgoingVoters, IReadOnlyList<string> Learners);

/// <param name="File">Name of the file.</param>
/// <param name="Index">The index of the last entry that the snapshot includes.</param>
/// <param name="Term">Its term.</param>
/// <param name="Bytes">Bytes of content.</param>
sealed record SnapshotReport(string File, ulong Index, ulong Term, ulong Bytes);

/// <param name="File">Name of the file.</param>
/// <param name="Offset">Byte offset in it.</param>
/// <param name="Group">The affected group, or null if it is unknown.</param>
/// <param name="Index">The index of the entry, or null if the record is not an entry or its index is unknown.</param>
/// <param name="Reason">A description of the damage.</param>
sealed record DamageReport(string File, long Offset, ulong? Group, ulong? Index, string Reason);
