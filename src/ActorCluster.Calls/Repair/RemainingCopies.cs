using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>Lists the locations in which erased data can remain. docs/guides/personal-data.md has the same list.</summary>
static class RemainingCopies
{
    /// <summary>An archive's old files are deleted once an hour, and a restore can pin them for half an hour.</summary>
    static readonly TimeSpan RetentionSlack = TimeSpan.FromHours(2);

    public static bool AwaitsBackup(ErasureReceipt receipt, EraseFindings status) =>
        status.BackupRetentionMs > 0 && status.BackupRestorableMs <= receipt.ErasedMs;

    public static IEnumerable<RemainingCopy> Of(ErasureReceipt receipt, EraseFindings status, bool hasWorkflows)
    {
        var deadlineMs = receipt.ErasedMs + (ulong)ErasureRules.Deadline.TotalMilliseconds;
        if (status.PendingNodes.Count > 0)
        {
            var nodes = string.Join(", ", status.PendingNodes);
            yield return Copy("node-files", $"The files of {nodes}. A node that is away then rewrites them when it returns.", deadlineMs);
        }

        if (receipt.SentMessages > 0)
            yield return Copy("sent-messages", "Messages that the grains have sent are still delivered, and stay in files. Erase again afterward.");
        if (AwaitsBackup(receipt, status))
            yield return Copy("next-backup-point", "Until the continuous backup has its next point, a restore or a rewind brings the data back.");
        if (status.BackupRetentionMs > 0)
        {
            // The last base with the data is replaced within one retention period, and its points are kept for another one.
            yield return Copy(
                "continuous-backup", "The files of the continuous backup. A restore, a rewind and a mirror leave the data out.",
                receipt.ErasedMs + (2 * status.BackupRetentionMs) + (ulong)RetentionSlack.TotalMilliseconds);
            yield return Copy("sqlite-mirrors", "The file of a SQLite mirror, if it follows the backup and no query blocks it.", deadlineMs);
            yield return Copy("other-mirrors", "Mirrors that are not updated, and PostgreSQL's dead rows, write-ahead log and backups.");
            yield return Copy(
                "restores",
                "A restore of an earlier time brings back the events of plain topics. "
                + "An actorctl or a mirror from before release 0.8.0 brings back everything.");
        }

        if (hasWorkflows) yield return Copy("child-workflows", "Child workflows, which have IDs of their own. Erase them separately.");
        yield return Copy("earlier-replies", "Stored replies from before the upgrade to release 0.8.0, until their sessions end.");
        yield return Copy("exceptions", "The grains' recent exceptions, in the memory of nodes that were unreachable.");
        yield return Copy("manual-backups", "Manual backups, exports, and the archives of earlier clusters or locations.");
        yield return Copy("application", "Copies in other grains, workflows, keys, tables, plain topics, SignalR hubs, logs and other systems.");
        yield return Copy("identity", "The identity itself, in audit entries, logs, idempotency keys and the index of a keyed topic.");
        yield return Copy(
            "disks",
            "The memory of processes, freed disk blocks, volume snapshots, interrupted snapshot transfers, and nodes that were removed or hold no "
            + "replica.");
    }

    static RemainingCopy Copy(string location, string description, ulong untilMs = 0) =>
        new() { Location = location, Description = description, UntilMs = untilMs };
}
