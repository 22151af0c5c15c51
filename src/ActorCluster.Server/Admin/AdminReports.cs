using System.Globalization;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using MemberState = ActorCluster.Protocol.Membership.MemberState;

namespace ActorCluster.Admin;

/// <summary>Builds the admin actor's responses from a <see cref="ClusterPicture"/>.</summary>
static class AdminReports
{
    /// <summary>The note for a member that has not been assigned any replicas yet.</summary>
    public const string NoReplicasNote = "no replicas yet";

    /// <summary>The maximum number of reasons in a report, because a cluster may have thousands of partitions.</summary>
    const int MostReasons = 20;

    public static Members Members(ClusterPicture picture)
    {
        var replicas = new Dictionary<NodeUid, uint>();
        var leads = new Dictionary<NodeUid, uint>();
        foreach (var partition in picture.Map?.Partitions ?? [])
        {
            foreach (var replica in partition.Replicas) replicas[replica] = replicas.GetValueOrDefault(replica) + 1;
            var leader = picture.LeaderOf(partition).Uid;
            if (!leader.IsNone) leads[leader] = leads.GetValueOrDefault(leader) + 1;
        }

        var report = new Members
        {
            ClusterId = picture.Membership.ClusterId,
            View = picture.Membership.View,
            AnsweredBy = picture.NodeName,
            AnsweredByUid = picture.Uid.Value,
            Formed = picture.Formed,
            Capability = picture.Membership.Capability,
            Removal = RemovalOf(picture.Membership),
            Backup = picture.Backup,
            Stopping = picture.Stopping,
        };
        report.WaitingFor.AddRange(picture.WaitingFor);
        report.Lacking.AddRange(PartitionCopies.Lacking(picture).Take(MostReasons));
        foreach (var member in picture.Membership.Members.Values)
        {
            var holds = replicas.GetValueOrDefault(member.Uid);
            report.Members_.Add(new Protocol.Admin.Member
            {
                Uid = member.Uid.Value,
                Name = member.Name,
                Address = member.Address,
                HttpAddress = member.Node.HttpAddress,
                State = member.State,
                Incarnation = member.Incarnation,
                View = member.View,
                Evidence = member.Evidence,
                Replicas = holds,
                Leads = leads.GetValueOrDefault(member.Uid),
                CoordinatorVoter = picture.Membership.CoordinatorVoters.Contains(member.Uid),
                Note = NoteOf(picture, member, holds),
                Version = member.Node.Version,
                SystemId = member.Node.SystemId,
                Kinds = { member.Node.Kinds },
                Roles = { member.Node.Roles },
                Zone = member.Node.Zone,
                Capability = member.Node.Capability,
                Load = member.IsActive ? member.Node.Load : null, // The last report of any other member can be arbitrarily old.
                Fitness = member.IsImpaired ? member.Node.Fitness : null,
                Impaired = member.IsImpaired ? ImpairmentText.Of(member.Node.Fitness, picture.Membership) : "",
            });
        }

        return report;
    }

    static string RemovalOf(MembershipSnapshot members)
    {
        var inForce = RemovalPolicies.Text(members.Removal);
        var others = members.Members.Values.Where(m => m.State != MemberState.Removed && RemovalPolicies.Text(m.Node.Removal) != inForce)
            .Select(m => m.Name).ToArray();
        return others.Length == 0 ? inForce : $"{inForce} (a different policy is configured on {string.Join(", ", others)})";
    }

    static string NoteOf(ClusterPicture picture, Membership.Member member, uint holds) => member.CommittedState switch
    {
        MemberState.Leaving => LeaveProgress.Of(picture.Membership, member.Uid).ToString(),
        MemberState.Up when picture.Map is not null && holds == 0 && member.State == MemberState.Up => NoReplicasNote,
        _ => "",
    };

    public static Groups Groups(ClusterPicture picture)
    {
        var report = new Groups { AnsweredBy = picture.NodeName };
        foreach (var status in picture.Groups.OrderBy(g => g.Id.Value)) report.Groups_.Add(Group(picture, status));
        return report;
    }

    public static Protocol.Admin.Quarantine Quarantine(string nodeName, MembershipService membership)
    {
        var report = new Protocol.Admin.Quarantine { AnsweredBy = nodeName };
        foreach (var node in membership.Quarantined)
        {
            report.Nodes.Add(new Protocol.Admin.QuarantinedNode
            {
                Address = node.Address,
                SystemId = node.SystemId,
                Reason = node.Reason,
                RemainingMs = (ulong)membership.RemainingOf(node).TotalMilliseconds,
            });
        }

        return report;
    }

    /// <summary>Converts an event to a message that contains all its properties by name.</summary>
    public static Protocol.Admin.MembershipEvent Event(string nodeName, Membership.MembershipEvent happened, TimeProvider time)
    {
        var message = new Protocol.Admin.MembershipEvent
        {
            Event = happened.GetType().Name,
            SeenBy = nodeName,
            UnixMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        foreach (var property in happened.GetType().GetProperties())
            message.Fields[property.Name] = Convert.ToString(property.GetValue(happened), CultureInfo.InvariantCulture) ?? "";
        return message;
    }

    static Group Group(ClusterPicture picture, GroupStatus status)
    {
        var group = new Group
        {
            Id = status.Id.Value,
            Name = NameOf(picture, status.Id),
            Role = status.Role.ToString(),
            Term = status.Term,
            Leader = status.Leader.Value,
            LeaderName = NameOf(picture, status.Leader),
            CommitIndex = status.CommitIndex,
            AppliedIndex = status.AppliedIndex,
            FirstIndex = status.FirstIndex,
            LastIndex = status.LastIndex,
            LogBytes = (ulong)status.LogBytes,
            SnapshotIndex = status.SnapshotIndex,
            SnapshotBytes = (ulong)status.SnapshotBytes,
            AppliedEntries = status.AppliedEntries,
            Suspicion = status.Suspicion?.ToString() ?? "",
            Asleep = status.IsAsleep,
            Divergence = status.Divergence?.ToString() ?? "",
            Diverged = status.IsDiverged,
            Behind = status.Behind,
        };
        group.Voters.AddRange(status.Voters.Select(v => v.Value));
        return group;
    }

    public static Partitions Partitions(ClusterPicture picture)
    {
        var report = new Partitions { Version = picture.Map?.Version ?? 0, ReplicationFactor = (uint)(picture.Map?.ReplicationFactor ?? 0) };
        report.SplitBytes = (ulong)picture.SplitBytes;
        report.Loss = LostReplicas.Describe(picture.Membership) ?? "";
        report.LostMembers.AddRange(LostReplicas.Members(picture.Membership).Select(uid => LostReplicas.NameOf(uid, picture.Membership)).Distinct());
        foreach (var partition in picture.Map?.Partitions ?? []) report.Partitions_.Add(Partition(picture, partition));
        return report;
    }

    /// <summary>Adds the partition loads that other nodes reported.</summary>
    public static Partitions With(this Partitions report, IEnumerable<PartitionLoad> loads)
    {
        var known = loads.ToDictionary(l => l.Partition);
        foreach (var info in report.Partitions_)
        {
            info.Load ??= known.GetValueOrDefault(info.Partition.Id);
            if (info is { Bytes: 0, Load: { } load }) info.Bytes = load.StateBytes;
        }

        return report;
    }

    static PartitionInfo Partition(ClusterPicture picture, PartitionView partition)
    {
        var leader = picture.LeaderOf(partition);
        var info = new PartitionInfo
        {
            Partition = new Protocol.Membership.Partition
            {
                Id = partition.Id,
                FirstHash = partition.FirstHash,
                Group = partition.Group.Value,
                Generation = partition.Generation,
                ReplicasVersion = partition.ReplicasVersion,
            },
            Leader = leader.Uid.Value,
            LeaderName = NameOf(picture, leader.Uid),
            LeaderAddress = picture.Membership.Find(leader.Uid)?.Address ?? "",
            Term = leader.Term,
            Bytes = (ulong)picture.BytesOf(partition),
            UnderWay = UnderWay(picture, partition),
            Load = picture.LoadOf(partition),
        };
        info.Partition.Replicas.AddRange(partition.Replicas.Select(r => r.Value));
        info.Partition.Holders.AddRange(partition.Holders.Select(h => h.Value));
        info.ReplicaNames.AddRange(partition.Replicas.Select(r => NameOf(picture, r)));
        return info;
    }

    static string UnderWay(ClusterPicture picture, PartitionView partition)
    {
        if (partition.CarriedBy is { } from) return $"splitting off from {NameOf(picture, from)}";
        if (picture.Map!.CarriedBy(partition.Group) is { } half) return $"splitting its upper half into partition {half.Id}";
        if (picture.Map.TakesNext(partition)) return $"absorbing partition {picture.Map.Above(partition)!.Id}";
        if (picture.Map.IsMerging(partition)) return "merging into the previous partition";
        return partition.IsSettled ? "" : $"moving replicas to {string.Join(", ", partition.Replicas.Select(r => NameOf(picture, r)))}";
    }

    static string NameOf(ClusterPicture picture, NodeUid uid)
    {
        if (uid.IsNone) return "";
        return picture.Membership.Find(uid) is { Name.Length: > 0 } member ? member.Name : uid.ToString();
    }

    static string NameOf(ClusterPicture picture, GroupId group)
    {
        if (group == GroupId.Coordinator) return "coordinator";
        var id = (picture.Map?.ByGroup(group) ?? picture.Map?.Merges.FirstOrDefault(m => m.Result.Group == group)?.Result)?.Id
            ?? group.Value - GroupId.FirstPartition;
        return string.Create(CultureInfo.InvariantCulture, $"partition {id}");
    }
}
