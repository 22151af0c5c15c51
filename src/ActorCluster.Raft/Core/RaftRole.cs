namespace ActorCluster.Raft;

/// <summary>The role of a replica (Raft paper, section 5.1; PreCandidate: thesis, section 9.6; Learner: section 4.2.1).</summary>
enum RaftRole
{
    /// <summary>A voter that replicates the leader's log.</summary>
    Follower,

    /// <summary>A voter that checks whether it could win an election before it increments its term.</summary>
    PreCandidate,

    /// <summary>A voter that has started an election and is requesting votes.</summary>
    Candidate,

    /// <summary>The replica that accepts proposals and replicates them to the other members.</summary>
    Leader,

    /// <summary>A member that replicates the leader's log but does not vote.</summary>
    Learner,
}
