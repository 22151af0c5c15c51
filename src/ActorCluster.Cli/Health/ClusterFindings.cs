using System.Globalization;
using System.Text.RegularExpressions;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using UpgradeGate = ActorCluster.Membership.UpgradeGate;

namespace ActorCluster.Cli.Health;

/// <summary>Assesses a cluster's health and suggests remedies for its problems. The functions are pure.</summary>
static partial class ClusterFindings
{
    /// <summary>The maximum number of items that are listed, because a cluster may have thousands of partitions.</summary>
    const int MostNamed = 8;

    const string ReplicasLost = "replicas_lost";

    /// <summary>Returns the problems, followed by the transient conditions. If there are neither, it returns one summary finding.</summary>
    /// <param name="members">The members.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="nodes">The reports of the nodes.</param>
    /// <param name="more">Findings from other sources.</param>
    public static IReadOnlyList<Finding> Of(Members members, Partitions partitions, IReadOnlyList<NodeReport> nodes, params IEnumerable<Finding> more)
    {
        if (!members.Formed)
            return [new(
                "cluster",
                $"it is forming, and is waiting for {(members.WaitingFor.Count == 0 ? "the nodes to agree" : string.Join(", ", members.WaitingFor))}",
                "start all nodes, with the same Seeds and Expect")];
        Finding[] found =
        [
            .. OfUpgrade(members), .. OfMembers(members), .. OfCoordinator(members), .. OfPartitions(members, partitions),
            .. OfLoss(partitions), .. OfWarnings(nodes), .. OfSilentNodes(nodes), .. more,
        ];
        if (found.Length > 0) return [.. found.Where(f => f.IsProblem), .. found.Where(f => !f.IsProblem)];
        return [new(
            "cluster",
            Text($"{members.Members_.Count(m => m.State == MemberState.Up)} members are Up, ")
                    + Text($"and all {partitions.Partitions_.Count} partitions have a leader"))];
    }

    static Finding[] OfUpgrade(Members members) => UpgradeGate.Of(members) is { } gate ? [new("upgrade", gate.Problem, gate.Remedy)] : [];

    static IEnumerable<Finding> OfMembers(Members members)
    {
        foreach (var m in members.Members_.OrderBy(m => m.Name, StringComparer.Ordinal))
        {
            var why = string.Join("; ", new[] { m.Evidence, m.Note }.Where(text => text.Length > 0));
            if (m.State == MemberState.Unreachable)
                yield return new(m.Name, $"Unreachable: {why}", $"restart it; if it is permanently lost: actorctl remove {m.Name} --reason TEXT");
            else if (m.State is MemberState.Joining or MemberState.Leaving)
                yield return new(m.Name, $"{m.State}: {(why.Length > 0 ? why : $"see actorctl why {m.Name}")}");
            if (m.Fitness is { } fitness) yield return new(m.Name, $"impaired: {m.Impaired}", fitness.IsRecovering ? null : RemedyOf(fitness));
        }
    }

    static string RemedyOf(NodeFitness fitness) => fitness.Impairment switch
    {
        Impairment.DiskFull => RemedyOf("disk_full", ""),
        Impairment.LogStalled => "check its disk; if the disk does not respond, stop the node",
        Impairment.LinkDown => RemedyOf("peer_unreachable", ""),
        _ => "check its CPU, its thread pool and its network",
    };

    static IEnumerable<Finding> OfCoordinator(Members members)
    {
        var voters = members.Members_.Where(m => m.CoordinatorVoter).ToArray();
        var lost = voters.Where(m => m.State == MemberState.Unreachable).Select(m => m.Name).Order(StringComparer.Ordinal).ToArray();
        if (lost.Length * 2 < voters.Length || lost.Length == 0) yield break;
        yield return new(
            "coordinator",
            Text($"{lost.Length} of its {voters.Length} voters are Unreachable, so no node can join or be removed, and no partition can move"),
            $"restart {string.Join(" or ", lost)}; if none of these can return with its data: actorctl raft recover");
    }

    static IEnumerable<Finding> OfPartitions(Members members, Partitions partitions)
    {
        var leaderless = partitions.Partitions_.Where(p => new NodeUid(p.Leader).IsNone).ToArray();
        if (leaderless.Length > 0)
        {
            var down = members.Members_.Where(m => m.State == MemberState.Unreachable).Select(m => m.Name).ToHashSet(StringComparer.Ordinal);
            var holders = leaderless.SelectMany(p => p.ReplicaNames).Where(down.Contains).Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal).ToArray();
            yield return new(
                "partitions", Text($"{leaderless.Length} of {partitions.Partitions_.Count} have no leader and are unavailable: {Named(leaderless)}"),
                holders.Length > 0
                    ? $"restart {string.Join(", ", holders)}: their replicas are needed for a majority"
                    : "an election takes a few seconds; if it does not finish: actorctl groups --node HOST:PORT");
        }

        var busy = partitions.Partitions_.Where(p => p.UnderWay.Length > 0).ToArray();
        if (busy.Length > 0)
            yield return new("partitions", Text($"{busy.Length} of {partitions.Partitions_.Count} are being moved, split or merged: {Named(busy)}"));
    }

    static IEnumerable<Finding> OfLoss(Partitions partitions)
    {
        if (partitions.Loss.Length == 0) yield break;
        var name = partitions.LostMembers.FirstOrDefault("NODE");
        yield return new(
            "partitions", partitions.Loss,
            $"stop no node until they are repaired. Unless the cluster has a spare node, start {name} or a new one; "
                + $"to shrink the cluster instead: actorctl remove {name} --reason TEXT");
    }

    static IEnumerable<Finding> OfWarnings(IReadOnlyList<NodeReport> nodes) =>
        from node in nodes
        from warning in node.Vitals?.Warnings ?? []
        where warning.Condition is not (ReplicasLost or UpgradeGate.Condition) // The cluster has these findings.
        where !(warning.Condition is "impaired" or "disk_full" && node.Member.Fitness is { IsRecovering: false }) // The member has this finding.
        let finding = new Finding(node.Member.Name, warning.Text, RemedyOf(warning.Condition, node.Member.Address))
        group finding by (warning.Condition, Figures().Replace(finding.What, "#"), finding.Remedy) into alike
        select Merge([.. alike]);

    /// <summary>Reports a warning of several nodes once. Each node measures at its own time, so the figures that differ follow its name.</summary>
    static Finding Merge(Finding[] alike)
    {
        var (first, same) = (alike[0], alike.ToLookup(finding => finding.What == alike[0].What));
        var others = string.Join(", ", same[false].Select(other => $"{other.About} ({string.Join(", ", DifferencesOf(other))})"));
        return first with
        {
            About = string.Join(", ", same[true].Select(finding => finding.About)),
            What = others.Length == 0 ? first.What : $"{first.What}; also on {others}",
        };

        IEnumerable<string> DifferencesOf(Finding other) =>
            Figures().Matches(other.What).Zip(Figures().Matches(first.What))
                .Where(pair => pair.First.Value != pair.Second.Value).Select(pair => pair.First.Value);
    }

    /// <summary>Matches a number that is not a part of a name, such as n2.</summary>
    [GeneratedRegex(@"(?<![\w-])\d+(?:[.,]\d+)*")]
    private static partial Regex Figures();

    /// <summary>Finds problems in a delivery summary. Deliveries that are being retried after a recent failure are not a problem yet.</summary>
    public static IEnumerable<Finding> Of(DeliverySummary summary)
    {
        if (summary.DeadLetters > 0) yield return new("dead letters", Text($"{summary.DeadLetters} in the cluster"), RemedyOf("dead_letters", ""));
        if (summary.FullQueues.Count > 0)
            yield return new(
                "dead letters", $"the queue is full in partitions {string.Join(", ", summary.FullQueues)}", RemedyOf("dead_letter_queue_full", ""));
        if (summary.FullBacklogs.Count > 0)
            yield return new(
                "deliveries", $"the backlog is full in partitions {string.Join(", ", summary.FullBacklogs)}", RemedyOf("deliveries_delayed", ""));
        foreach (var waiting in summary.Delayed.Where(d => d.Reason == DelayReason.AwaitsDeployment).Take(MostNamed))
        {
            yield return new(
                "deliveries", Text($"{waiting.Messages} messages and {waiting.Reminders} reminders for kind '{waiting.Kind}' wait for a deployment"),
                RemedyOf("awaiting_deployment", ""));
        }
    }

    /// <summary>A node that cannot be reached from this machine still reports its dead letters through the other nodes.</summary>
    static IEnumerable<Finding> OfSilentNodes(IReadOnlyList<NodeReport> nodes) =>
        from warning in nodes.SelectMany(node => node.Vitals?.ClusterWarnings ?? []).DistinctBy(warning => (warning.Node, warning.Condition))
        where !nodes.Any(node => node.Member.Name == warning.Node && node.Vitals is not null)
        select new Finding(warning.Node, warning.Text, RemedyOf(warning.Condition, ""));

    /// <summary>Returns the remedy for a warning (docs/guides/monitoring.md, warnings).</summary>
    static string RemedyOf(string condition, string address) => condition switch
    {
        "disk_full" => "free space on its disk",
        "disk_slow" => "use a faster or a dedicated disk",
        "log_long" => $"find the group that is not taking snapshots: actorctl groups --node {address}",
        "partition_full" => "split the partition (actorctl partitions split N), or delete keys",
        "memory_full" or "nearly_full" => "set GrainsOn and KeysOn to disk, give the nodes more memory, add nodes, or delete data: actorctl space",
        "disk_nearly_full" => "enlarge its volume, add nodes, or delete data: actorctl space",
        "no_spare_capacity" or "replicas_unplaced" => "add a node, add memory or disk space, set GrainsOn to disk, or delete data: actorctl space",
        "partition_large" => "split the partition (actorctl partitions split N), or spread its data over more grains or keys",
        "splits_ending" => "raise SplitMegabytes on every node",
        "connections_nearly_full" => "share one client in each process, or add nodes",
        "many_rows" => "set GrainsOn and KeysOn to disk",
        "activations_full" => "give the nodes more memory, or add nodes",
        "clock_wrong" or "clocks_disagree" => "correct the clock, and synchronize every machine with NTP",
        "time_ahead" => "correct the clocks, then run actorctl partitions reset-time",
        "diverged" => "restart the node whose replica differs, so that it rebuilds its state, and test that machine's memory",
        "suspect" => "the leader repairs the replica automatically; check the disk for faults",
        "grains_not_indexed" => "repair or delete the grain that a query of the index names, or start a node that declares the index",
        "grain_threads" => "fix the handler that the node's log names, then restart the node",
        "grain_misuse" => "fix the callback or task that the node's log names, so that it calls the grain instead",
        "grain_crashes" => "fix the code that the warning names, deploy it, then retry its dead letters",
        "application_impaired" => "repair or replace that application node; end a drain with actorctl undrain",
        "kinds_contested" => "stop the nodes of the application that does not belong here, and leave ClaimsKinds on in the other",
        "diskless_majority" => "add nodes that have a data directory, then drain those that use memory:",
        "dead_letters" => "find the cause with actorctl dead-letters list and show, fix it, then retry or discard them",
        "dead_letter_queue_full" => "free capacity with actorctl dead-letters retry or discard",
        "awaiting_deployment" => "deploy the version that has this kind, method or state version",
        DeploymentFindings.Condition => DeploymentFindings.Remedy,
        "deliveries_delayed" => "see what is delayed and why: actorctl dead-letters summary",
        "topic_keys_parked" => "find the cause with actorctl topics show, fix it, then retry or skip the event",
        "topic_nearly_full" => "find the subscription that is behind with actorctl topics show",
        "time_zone_missing" => "install or update tzdata on every node",
        "backup_behind" => "make the location in BackupTo reachable and writable from every node, or fix the other cause that is named",
        "backup_slow" => "raise BackupInterval, or use faster or closer storage",
        "backup_unreachable" => "mount the same shared folder on every node, or repair this node's access to the location or its BackupKey",
        "restore_required" => "make BackupTo readable, and run actorctl backup restore; if no data is wanted, run actorctl backup start-empty",
        "restore_abandoned" => "run actorctl backup restore --replace, or repair the data and run actorctl backup accept",
        "deliveries_held" => "run actorctl backup release, unless this cluster is only a rehearsal",
        "restore_unfinished" => "wait for the restore; if it was interrupted, run it again to resume it, or run actorctl backup abandon",
        "snapshot_failing" => "free disk space or raise the quota on the node that is to store the snapshot",
        "open_files" => "raise the limit of open files (LimitNOFILE, ulimit -n), then restart the node",
        "native_library_missing" => "publish the application for this platform with its native libraries, then restart the node",
        "peer_unreachable" => "check the firewalls, DNS and certificates between the two nodes",
        "peer_quarantined" => "stop that process, or remove its address from the seeds",
        "join_rejected" => $"see why: actorctl why {address}",
        "seeds_unreadable" => "repair the DNS name or the file, or remove it from the seeds",
        "udp_unavailable" => "free the UDP port that has the number of the cluster port, then restart the node",
        "certificate_expiring" or "tls_files_invalid" => "write a valid certificate and key into the node's TLS files; it needs no restart",
        "insecure" => "give every node the cluster's secret and every caller a token, then restart each node without Insecure",
        "secret_readable" => "run chmod o= on that file, then restart the node; rotate the secret if others may have read it",
        "protection_ignored" => "move the setting into the application's configuration section, then restart the application",
        "message_rejected" => "register the type of the message on every node, or make it serializable",
        "issuer_unreachable" => "check the Issuer setting, and the network between the node and the issuer",
        _ => "see the node's log for details",
    };

    static string Named(PartitionInfo[] partitions) =>
        string.Join(", ", partitions.Take(MostNamed).Select(p => Text($"{p.Partition.Id}"))) + (partitions.Length > MostNamed ? ", …" : "");

    static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
