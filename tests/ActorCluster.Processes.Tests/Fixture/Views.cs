using System.Text.Json;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A replica of a group, as GET /v1/groups shows it.</summary>
sealed record GroupView(
    ulong Id,
    string Name,
    string Role,
    ulong Term,
    string LeaderName,
    ulong CommitIndex,
    ulong AppliedIndex,
    ulong FirstIndex,
    ulong LastIndex,
    ulong SnapshotIndex,
    ulong AppliedEntries,
    bool Asleep)
{
    public bool IsPartition => Name.StartsWith("partition", StringComparison.Ordinal);

    public bool Leads => Role == "Leader";

    public static IReadOnlyList<GroupView>? From(Answer response)
    {
        if (!response.IsOk) return null;
        using var json = JsonDocument.Parse(response.Body);
        return
        [
            .. json.RootElement.GetProperty("groups").EnumerateArray().Select(g => new GroupView(
                g.GetProperty("id").GetUInt64(),
                g.GetProperty("name").GetString()!,
                g.GetProperty("role").GetString()!,
                g.GetProperty("term").GetUInt64(),
                g.GetProperty("leaderName").GetString()!,
                g.GetProperty("commitIndex").GetUInt64(),
                g.GetProperty("appliedIndex").GetUInt64(),
                g.GetProperty("firstIndex").GetUInt64(),
                g.GetProperty("lastIndex").GetUInt64(),
                g.GetProperty("snapshotIndex").GetUInt64(),
                g.GetProperty("appliedEntries").GetUInt64(),
                g.GetProperty("asleep").GetBoolean())),
        ];
    }
}

/// <summary>
/// The replica UIDs of a partition, as GET /v1/partitions shows them. A partition is settled when no replica change is in progress.
/// </summary>
sealed record PartitionReplicas(IReadOnlyList<string> Replicas, bool IsSettled, string Leader)
{
    public static IReadOnlyList<PartitionReplicas>? From(Answer response)
    {
        if (!response.IsOk) return null;
        using var json = JsonDocument.Parse(response.Body);
        return
        [
            .. json.RootElement.GetProperty("partitions").EnumerateArray().Select(p => (Info: p, Partition: p.GetProperty("partition"))).Select(
                p => new PartitionReplicas(
                [.. p.Partition.GetProperty("replicas").EnumerateArray().Select(r => r.GetString()!)],
                p.Partition.GetProperty("holders").GetArrayLength() == 0,
                p.Info.GetProperty("leader").GetString()!)),
        ];
    }
}

/// <summary>One of the members, as GET /v1/members shows it.</summary>
sealed record MemberView(string Name, string Uid, string Address, string State, ulong Incarnation);

/// <summary>The members, as GET /v1/members shows them.</summary>
sealed record MembersView(string ClusterId, ulong View, bool Formed, IReadOnlyList<MemberView> Members)
{
    public static MembersView? From(Answer response)
    {
        if (!response.IsOk) return null;
        using var json = JsonDocument.Parse(response.Body);
        var root = json.RootElement;
        return new MembersView(
            root.GetProperty("clusterId").GetString()!,
            root.GetProperty("view").GetUInt64(),
            root.GetProperty("formed").GetBoolean(),
            [
                .. root.GetProperty("members").EnumerateArray().Select(m => new MemberView(
                    m.GetProperty("name").GetString()!,
                    m.GetProperty("uid").GetString()!,
                    m.GetProperty("address").GetString()!,
                    m.GetProperty("state").GetString()!,
                    m.GetProperty("incarnation").GetUInt64())),
            ]);
    }

    /// <summary>The member of a name that is not Removed.</summary>
    public MemberView? Find(string name) => Members.SingleOrDefault(m => m.Name == name && m.State != "Removed");
}
