using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage.Offline;

/// <summary>
/// Recovers a group that permanently lost its majority by making the remaining replica its only voter. This breaks the guarantees of
/// consensus: entries that the lost replicas committed and this one lacks are lost, and its uncommitted entries become committed. If a lost
/// replica ever returns, two histories exist. Only an operator who understands these consequences should use it.
/// </summary>
static class ForcedRecovery
{
    /// <summary>
    /// The amount added to the term. It is far above any term that the lost majority can have reached, so that none of their entries can have
    /// the same index and term as an entry written after the recovery.
    /// </summary>
    public const ulong TermStep = 1_000_000;

    /// <summary>The maximum length of a note, in characters.</summary>
    public const int MaxNoteChars = 1000;

    /// <summary>Recovers groups, and records the time by which partitions raise their versions and epochs above those that were lost.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="dataDirectory">The data directory. The caller must hold its lock.</param>
    /// <param name="self">The node that owns the directory.</param>
    /// <param name="groups">The groups to recover, or an empty collection for all groups.</param>
    /// <param name="note">A note on who forced the recovery, when and why. It is kept in the log as long as the group exists.</param>
    /// <param name="now">The current time.</param>
    /// <returns>The result for each group.</returns>
    /// <exception cref="ArgumentException">A group is not in the log or has removed this replica, or the note is empty or too long.</exception>
    /// <exception cref="StorageException">The log cannot be opened.</exception>
    public static IReadOnlyList<RecoveredAlone> Run(
        IFileSystem files, string dataDirectory, NodeUid self, IReadOnlyCollection<GroupId> groups, string note, DateTimeOffset now)
    {
        if (note.Length is 0 or > MaxNoteChars) throw new ArgumentException($"the note must have 1 to {MaxNoteChars} characters", nameof(note));
        if (!NodeLog.Exists(files, Path.Combine(dataDirectory, NodeStorage.LogDirectory)))
            throw new ArgumentException($"there is no log in '{dataDirectory}'", nameof(dataDirectory));
        using var storage = NodeStorage.Open(files, dataDirectory);
        var known = storage.Groups.ToDictionary(g => g.Group);
        foreach (var group in groups)
        {
            if (known.GetValueOrDefault(group)?.Suspicion is { IsForgotten: true })
                throw new ArgumentException(
                    $"this node's replica was removed from group {group}: there is nothing to recover in '{dataDirectory}'",
                    nameof(groups));
            if (!known.ContainsKey(group))
                throw new ArgumentException(
                    $"group {group} has no replica in '{dataDirectory}'; available groups: {string.Join(", ", known.Keys)}",
                    nameof(groups));
        }

        var recoveredMs = (ulong)Math.Max(1, now.ToUnixTimeMilliseconds());
        var done = new List<RecoveredAlone>();
        foreach (var group in groups.Count > 0
            ? groups.Distinct().Order()
            : known.Values.Where(g => g.Suspicion is not { IsForgotten: true }).Select(g => g.Group).Order())
        {
            var (index, term) = storage.Log.RecoverAlone(group, self, note, recoveredMs);
            var wasDiverged = storage.Snapshots.IsMarkedDiverged(group);
            done.Add(new RecoveredAlone(group, index - 1, term, known[group].Suspicion, wasDiverged));
        }

        storage.Log.Sync();
        storage.Log.Seal();

        // A replica marked as diverged never leads, and no majority is left to clear the mark.
        foreach (var recovered in done.Where(r => r.WasDiverged)) storage.Snapshots.UnmarkDiverged(recovered.Group);
        return done;
    }
}

/// <param name="Group">The group.</param>
/// <param name="LastIndex">The last index of the log that the group continues with.</param>
/// <param name="Term">The new term.</param>
/// <param name="Suspicion">Why the replica was suspect, which indicates what may be missing from its log, or null if it was not suspect.</param>
/// <param name="WasDiverged">
/// Whether its state differed from the majority's. The next start rebuilds it from snapshot and log, but cannot verify it.
/// </param>
sealed record RecoveredAlone(GroupId Group, ulong LastIndex, ulong Term, Suspicion? Suspicion, bool WasDiverged);
