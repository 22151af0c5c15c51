namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A replica of a group, as GET /v1/groups shows it.</summary>
sealed record GroupView(
    ulong Id, string Name, string Role, ulong Term, string LeaderName, ulong CommitIndex, ulong AppliedIndex, ulong LastIndex, ulong SnapshotIndex,
    ulong AppliedEntries, bool Asleep)
{
    public bool IsPartition => Name.StartsWith("partition", StringComparison.Ordinal);

    public bool Leads => Role == "Leader";
}

/// <summary>A partition and the UID of its leader, as GET /v1/partitions shows them.</summary>
sealed record PartitionReplicas(PartitionReplicas.Plan Partition, string Leader)
{
    public IReadOnlyList<string> Replicas => Partition.Replicas;

    /// <summary>Gets whether no change of the replicas is in progress.</summary>
    public bool IsSettled => Partition.Holders.Count == 0;

    public sealed record Plan(IReadOnlyList<string> Replicas, IReadOnlyList<object> Holders);
}

/// <summary>One of the members, as GET /v1/members shows it.</summary>
sealed record MemberView(string Name, string Uid, string Address, string State, ulong Incarnation);

/// <summary>The members, as GET /v1/members shows them.</summary>
sealed record MembersView(string ClusterId, ulong View, IReadOnlyList<MemberView> Members)
{
    /// <summary>Returns the member of a name that is not Removed.</summary>
    public MemberView? Find(string name) => Members.SingleOrDefault(m => m.Name == name && m.State != "Removed");
}
