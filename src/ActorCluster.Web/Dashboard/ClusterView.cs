using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Figures;

namespace ActorCluster.Web.Dashboard;

/// <summary>
/// Builds the dashboard's data from this node's view and each member's statistics, and tracks the changes since the last refresh. It performs no I/O.
/// </summary>
sealed class ClusterView
{
    /// <summary>The age, in seconds, at which a member's response is stale.</summary>
    public const double Fresh = 10;

    readonly ChangingRows<ulong> _members = new();
    readonly ChangingRows<ulong> _groups = new();
    readonly BackupView _backup = new();
    readonly Dictionary<ulong, ulong> _numbers = [];
    Members _known = new();
    Partitions _partitions = new();
    long _loadedGrains;

    /// <summary>Returns the short number that identifies a member in all rows, because uids are long.</summary>
    public ulong NumberOf(ulong uid)
    {
        if (uid == 0) return 0;
        if (!_numbers.TryGetValue(uid, out var number)) _numbers[uid] = number = (ulong)_numbers.Count + 1;
        return number;
    }

    /// <summary>Refreshes the rows.</summary>
    /// <param name="members">The members, as this node knows them.</param>
    /// <param name="partitions">The partitions, as this node knows them.</param>
    /// <param name="reported">The statistics that members reported, by uid.</param>
    /// <param name="now">The current time in seconds, on the clock of <see cref="MemberRates.At"/>.</param>
    public void Advance(Members members, Partitions partitions, IReadOnlyDictionary<ulong, MemberRates> reported, double now)
    {
        (_known, _partitions) = (members, partitions);
        _backup.Advance(members.Backup);
        var replicas = ReplicasOf(members, reported, now);
        _members.Begin();
        foreach (var member in members.Members_)
        {
            var rates = reported.GetValueOrDefault(member.Uid);
            var isFresh = rates?.Latest is not null && now - rates.At < Fresh;
            _members.Put(NumberOf(member.Uid), (member, Id: NumberOf(member.Uid), Reported: isFresh ? rates!.Latest : null), static (json, m) =>
                Write(json, m.member, m.Id, m.Reported));
        }

        _members.End();
        _groups.Begin();
        var coordinator = new GroupFacts(GroupId.Coordinator.Value, null, [], replicas.GetValueOrDefault(GroupId.Coordinator.Value) ?? []);
        if (coordinator.Reported.Count > 0) Put(coordinator);
        foreach (var partition in partitions.Partitions_)
            Put(new GroupFacts(
                partition.Partition.Group, partition, partition.Partition.Replicas, replicas.GetValueOrDefault(partition.Partition.Group) ?? []));
        _groups.End();

        // All viewers share these rows, whatever their tokens' limits, so they say nothing about single kinds.
        _loadedGrains = reported.Values.Where(rates => now - rates.At < Fresh).Sum(rates => rates.Latest?.Kinds.Sum(k => (long)k.Loaded) ?? 0);
    }

    /// <summary>Writes the JSON properties of an update: everything, or the changes of the last refresh.</summary>
    public void WriteTo(Utf8JsonWriter json, bool all)
    {
        json.WriteStartObject("cluster"u8);
        json.WriteString("id"u8, _known.ClusterId);
        json.WriteString("node"u8, _known.AnsweredBy);
        json.WriteNumber("self"u8, NumberOf(_known.AnsweredByUid));
        json.WriteBoolean("formed"u8, _known.Formed);
        json.WriteString("stopping"u8, _known.Stopping);
        json.WriteNumber("loadedGrains"u8, _loadedGrains);
        _backup.WriteStatusTo(json);
        WriteLossTo(json);
        json.WriteStartArray("waitingFor"u8);
        foreach (var missing in _known.WaitingFor) json.WriteStringValue(missing);
        json.WriteEndArray();
        json.WriteEndObject();
        _members.WriteTo(json, "members", all);
        _groups.WriteTo(json, "groups", all);
        _backup.WriteHistoryTo(json, all);
        if (all) return;
        json.WriteStartObject("gone"u8);
        _members.WriteGoneTo(json, "members");
        _groups.WriteGoneTo(json, "groups");
        json.WriteEndObject();
    }

    void WriteLossTo(Utf8JsonWriter json)
    {
        if (_partitions.Loss.Length == 0) return;
        json.WriteString("loss"u8, _partitions.Loss);
        json.WriteStartArray("lostMembers"u8);
        foreach (var name in _partitions.LostMembers) json.WriteStringValue(name);
        json.WriteEndArray();
    }

    static Dictionary<ulong, List<ReplicaFacts>> ReplicasOf(Members members, IReadOnlyDictionary<ulong, MemberRates> reported, double now)
    {
        var replicas = new Dictionary<ulong, List<ReplicaFacts>>();
        foreach (var member in members.Members_)
        {
            if (reported.GetValueOrDefault(member.Uid) is not { Latest: { } figures } rates || now - rates.At >= Fresh) continue;
            foreach (var replica in figures.Replicas)
            {
                if (!replicas.TryGetValue(replica.Group, out var list)) replicas[replica.Group] = list = new(3);
                list.Add(new ReplicaFacts(member.Uid, replica, rates.EntriesOf(replica.Group)));
            }
        }

        return replicas;
    }

    static void Write(Utf8JsonWriter json, Member member, ulong id, NodeFigures? reported)
    {
        json.WriteNumber("id"u8, id);
        json.WriteString("uid"u8, new NodeUid(member.Uid).ToString());
        json.WriteString("name"u8, member.Name);
        json.WriteString("address"u8, member.Address);
        json.WriteString("http"u8, member.HttpAddress);
        json.WriteString("state"u8, member.State.ToString());
        json.WriteString("evidence"u8, member.Evidence);
        json.WriteString("note"u8, member.Note);
        if (member.Impaired.Length > 0) json.WriteString("impaired"u8, member.Impaired);
        json.WriteString("version"u8, member.Version);
        json.WriteString("zone"u8, member.Zone);
        json.WriteNumber("replicas"u8, member.Replicas);
        json.WriteNumber("leads"u8, member.Leads);
        json.WriteBoolean("votes"u8, member.CoordinatorVoter);
        json.WriteNumber("cpu"u8, member.Load?.CpuPercent ?? 0);
        json.WriteNumber("memory"u8, member.Load?.MemoryPercent ?? 0);
        json.WriteBoolean("answers"u8, reported is not null);
        if (reported is not { Warnings.Count: > 0 }) return;
        json.WriteStartArray("warnings"u8);
        foreach (var warning in reported.Warnings) json.WriteStringValue(warning);
        json.WriteEndArray();
    }

    void Put(GroupFacts group) => _groups.Put(group.Id, (View: this, group), static (json, g) => g.View.Write(json, g.group));

    void Write(Utf8JsonWriter json, GroupFacts group)
    {
        var leads = group.Reported.Where(r => r.Figures.Role == "Leader").MaxBy(r => r.Figures.Term);
        json.WriteNumber("id"u8, group.Id);
        if (group.Partition is { } partition)
        {
            json.WriteNumber("partition"u8, partition.Partition.Id);
            json.WriteNumber("leader"u8, NumberOf(partition.Leader));
            json.WriteNumber("term"u8, partition.Term);
            if (partition.UnderWay.Length > 0) json.WriteString("underWay"u8, partition.UnderWay);
        }
        else
        {
            json.WriteNumber("leader"u8, NumberOf(leads?.Member ?? 0));
            json.WriteNumber("term"u8, leads?.Figures.Term ?? 0);
        }

        json.WriteNumber("bytes"u8, Rounded(group.Reported.Select(r => (double)r.Figures.StateBytes).DefaultIfEmpty().Max()));
        json.WriteNumber("log"u8, Rounded(leads?.Figures.LogBytes ?? 0));
        json.WriteNumber("entries"u8, Rounded(leads?.EntriesPerSecond ?? 0));
        json.WriteStartArray("replicas"u8);
        foreach (var member in group.Replicas.Union(group.Reported.Select(r => r.Member)))
            WriteReplica(json, member, group.Reported.Find(r => r.Member == member));
        json.WriteEndArray();
    }

    /// <summary>Writes a replica's member, its lag if known, and its problem if it has one.</summary>
    void WriteReplica(Utf8JsonWriter json, ulong member, ReplicaFacts? reported)
    {
        json.WriteStartArray();
        json.WriteNumberValue(NumberOf(member));
        if (reported is not null)
        {
            json.WriteNumberValue(Rounded(reported.Figures.Behind));
            if (reported.Figures.Problem.Length > 0) json.WriteStringValue(reported.Figures.Problem);
        }

        json.WriteEndArray();
    }

    /// <summary>Rounds to two digits, which is enough for display, so that a row is resent only when its displayed value changes.</summary>
    internal static double Rounded(double value)
    {
        if (value < 100) return value < 10 ? Math.Round(value, 1) : Math.Round(value);
        var unit = Math.Pow(10, Math.Floor(Math.Log10(value)) - 1);
        return Math.Round(value / unit) * unit;
    }

    sealed record ReplicaFacts(ulong Member, ReplicaFigures Figures, double EntriesPerSecond);

    sealed record GroupFacts(ulong Id, PartitionInfo? Partition, IReadOnlyList<ulong> Replicas, List<ReplicaFacts> Reported);
}
