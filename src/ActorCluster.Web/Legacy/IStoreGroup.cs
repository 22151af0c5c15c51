namespace ActorCluster.Web.Legacy;

/// <summary>
/// Emulates the single Raft group of the legacy stores with the group of the first partition. That partition's leader is reported as the leader,
/// although any node can execute any request.
/// </summary>
interface IStoreGroup
{
    /// <summary>Returns the state of the group, as this node knows it.</summary>
    ValueTask<StoreGroup> LookAsync(CancellationToken ct);
}

/// <summary>A node of the group.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="Http">The address of its HTTP API, as host:port.</param>
sealed record StoreNode(string Name, string Http)
{
    /// <summary>Gets the node's next index and match index as the leader tracks them, or null if this node does not know them.</summary>
    public (ulong Next, ulong Match)? Log { get; init; }
}

/// <summary>The state of the group and of this node's replica.</summary>
/// <param name="Self">This node.</param>
/// <param name="Peers">The other nodes.</param>
/// <param name="Leader">The leader, or null if none is known.</param>
/// <param name="Role">This node's role: follower, candidate or leader.</param>
/// <param name="Term">The current term.</param>
sealed record StoreGroup(StoreNode Self, IReadOnlyList<StoreNode> Peers, StoreNode? Leader, string Role, ulong Term)
{
    /// <summary>Gets the milliseconds since the last message from the leader, or -1 if unknown.</summary>
    public long LeaderSilentMs { get; init; } = -1;

    public ulong CommitIndex { get; init; }

    public ulong AppliedIndex { get; init; }

    /// <summary>Gets the number of entries that this process has applied since it started.</summary>
    public ulong AppliedEntries { get; init; }

    public ulong LastIndex { get; init; }

    public ulong LastTerm { get; init; }

    /// <summary>Gets the index of the entry that precedes the first one in the log.</summary>
    public ulong BaseIndex { get; init; }

    public ulong BaseTerm { get; init; }

    public ulong SnapshotIndex { get; init; }

    /// <summary>Gets the number of applied entries between two snapshots.</summary>
    public int SnapshotEntries { get; init; }

    public bool IsLedHere => Leader == Self;
}
