namespace ActorCluster.Raft;

/// <summary>The result of a request to change the members of a group.</summary>
enum MembershipChange
{
    /// <summary>This replica is not the leader. Nothing was changed.</summary>
    NotLeader,

    /// <summary>
    /// The change is in progress: the leader adds learners, enters a joint configuration, and then switches to the target. The leader discards the
    /// request if it loses leadership, so the caller must repeat it with the next leader. Repeating a request is harmless.
    /// </summary>
    UnderWay,

    /// <summary>The requested configuration is in effect and committed.</summary>
    Done,

    /// <summary>The log holds a configuration with a later plan number, so the request is outdated. Nothing was changed.</summary>
    Superseded,
}
