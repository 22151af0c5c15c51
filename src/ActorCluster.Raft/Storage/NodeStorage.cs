using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Opens a node's log and snapshot store together and reconciles them. After a crash between saving a snapshot and recording it in the log, the
/// snapshot is newer, and the log is advanced to it.
/// </summary>
sealed class NodeStorage : IDisposable
{
    internal const string LogDirectory = "log";
    internal const string SnapshotDirectory = "snapshots";

    NodeStorage(NodeLog log, SnapshotStore snapshots, IReadOnlyList<RecoveredGroup> groups, IReadOnlyList<LogDamage> damages)
    {
        Log = log;
        Snapshots = snapshots;
        Groups = groups;
        Damages = damages;
    }

    public NodeLog Log { get; }

    public SnapshotStore Snapshots { get; }

    /// <summary>Gets the recovered state of each group: a snapshot that can be opened, and the entries that follow it.</summary>
    public IReadOnlyList<RecoveredGroup> Groups { get; }

    /// <summary>Gets the damage that was found. The affected groups are suspect; the rest of the node works normally.</summary>
    public IReadOnlyList<LogDamage> Damages { get; }

    /// <summary>Opens the log and the snapshot store in their subdirectories of the data directory.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="dataDirectory">The node's data directory.</param>
    /// <param name="options">The settings of the log.</param>
    /// <param name="ranBefore">
    /// Whether this node may have voted before, so that a missing log means that the log was lost. A node that has lost its log must not continue
    /// under the same uid (docs/internals/disk.md).
    /// </param>
    /// <param name="verify">
    /// Whether to read all snapshots completely. A node passes false and reads each snapshot only once, when it restores the state (see
    /// <see cref="RaftHost.Start(RecoveredGroup, Func{IStateMachine})"/>).
    /// </param>
    /// <exception cref="StorageException">
    /// The log is missing, has an unsupported format version, or is too damaged to continue. The message gives the details.
    /// </exception>
    public static NodeStorage Open(
        IFileSystem files, string dataDirectory, NodeLogOptions? options = null, bool ranBefore = false, bool verify = true)
    {
        files.CreateDirectory(dataDirectory);
        var snapshotDirectory = Path.Combine(dataDirectory, SnapshotDirectory);
        var logDirectory = Path.Combine(dataDirectory, LogDirectory);
        ranBefore |= files.ListFiles(snapshotDirectory).Any(n => SnapshotFormat.TryParseFileName(n, out _, out _, out _));
        if (ranBefore && !NodeLog.Exists(files, logDirectory))
        {
            throw new FileDamagedException(
                logDirectory,
                "the log, including its terms and votes, is missing from the data directory of a node that was in a cluster; "
                    + "empty the whole directory so that the node rejoins as a new node");
        }

        var log = NodeLog.Open(files, logDirectory, options, new LogEndFile(files, dataDirectory));
        try
        {
            var snapshots = new SnapshotStore(files, snapshotDirectory);
            var (groups, damages) = Meet(log, snapshots, verify);
            log.ReleaseRecovered();
            return new NodeStorage(log, snapshots, groups, damages);
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    public void Dispose() => Log.Dispose();

    /// <summary>Returns whether a file may use the <see cref="DiskReserve"/>. The whole log waits while the votes have no space.</summary>
    internal static bool IsEssential(string path) =>
        Path.GetFileName(Path.GetDirectoryName(path)) == NodeLog.VotesDirectory
        || path.EndsWith(SnapshotStore.DoubtedExtension, StringComparison.Ordinal);

    static (List<RecoveredGroup> Groups, List<LogDamage> Damages) Meet(NodeLog log, SnapshotStore snapshots, bool verify)
    {
        var groups = new List<RecoveredGroup>(log.Recovered.Count);
        var damages = new List<LogDamage>(log.Damages);
        var marks = new List<LogWrite>();
        foreach (var group in log.Recovered)
        {
            var mark = group.Snapshot;
            if (mark is null && group.Suspicion is { IsForgotten: true })
            {
                // The node stopped before the old snapshot was deleted, or before a new one was recorded in the log.
                snapshots.Delete(group.Group);
                groups.Add(group);
                continue;
            }

            var damage = Check(snapshots, group.Group, mark, verify, out var newest);
            if (damage is not null)
            {
                damages.Add(damage);
                snapshots.PutAside(group.Group);
            }

            if (damage is not null && mark is not null)
            {
                // The entries before the marker were released because the snapshot covered them, so there is no state to start from.
                groups.Add(log.StartOver(group.Group, new Suspicion(damage.ToString())));
            }
            else if (newest is null || newest.Index == mark?.Index)
            {
                // The marker has outdated sizes if the snapshot was replaced at the same index.
                groups.Add(newest is null || newest.Equals(mark) ? group : group with { Snapshot = newest });
            }
            else
            {
                // The snapshot's term may be later than any recorded term. In that case, the replica has not voted in that term.
                var state = newest.Term > group.HardState.Term ? group.HardState with { Term = newest.Term, Vote = default } : group.HardState;
                marks.Add(new LogWrite(group.Group, state, Entries: [], Snapshot: newest));
                groups.Add(group with { HardState = state, Snapshot = newest, Entries = EntriesAfter(group, newest) });
            }
        }

        log.Append(marks);
        log.Sync();
        // Delete the snapshots of groups that are not in the log. Such a group was deleted or was never created on this node.
        foreach (var orphan in snapshots.Groups.Except(log.Recovered.Select(g => g.Group)).ToList()) snapshots.Delete(orphan);
        return (groups, damages);
    }

    /// <summary>
    /// Returns the damage to a group's latest snapshot, or null if the snapshot is readable and not older than the log's marker. A snapshot without a
    /// marker is always verified completely, because the entries that it covers still exist and are about to be discarded.
    /// </summary>
    static LogDamage? Check(SnapshotStore snapshots, GroupId group, SnapshotMeta? mark, bool verify, out SnapshotMeta? newest)
    {
        newest = null;
        try
        {
            var found = snapshots.Newest(group);
            if (found is not null && (verify || found.Index != mark?.Index || snapshots.IsDoubted(group))) found = snapshots.Verify(group);
            if (mark is not null && (found is null || found.Index < mark.Index))
            {
                return new LogDamage(
                    SnapshotFormat.FileName(group, mark.Index, mark.Term), 0, group, mark.Index,
                    $"the log was released up to index {mark.Index}, but the snapshot that covers it is missing");
            }

            newest = found;
            return null;
        }
        catch (SnapshotDamagedException e)
        {
            return new LogDamage(Path.GetFileName(e.Path), 0, group, mark?.Index, e.Reason);
        }
    }

    /// <summary>
    /// Returns the entries that remain after a snapshot, by the same rule as the log: a log that contains the snapshot's last entry keeps the later
    /// entries, and any other log is replaced.
    /// </summary>
    static IReadOnlyList<Entry> EntriesAfter(RecoveredGroup group, SnapshotMeta snapshot)
    {
        var at = group.Entries.Count == 0 || snapshot.Index < group.Entries[0].Index
            ? -1
            : (long)(snapshot.Index - group.Entries[0].Index);
        var holdsIt = at >= 0 && at < group.Entries.Count && group.Entries[(int)at].Term == snapshot.Term;
        return holdsIt ? [.. group.Entries.Skip((int)at + 1)] : [];
    }
}
