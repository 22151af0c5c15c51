namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Lets the preferred leader of a group that has just started request votes before the others' timeouts expire. With slowed ticks, the group would
/// otherwise wait for seconds, and two of three groups would need a transfer afterward.
/// </summary>
sealed class FirstElection(RaftNode core)
{
    readonly ulong _firstTerm = core.Term;
    bool _isOver;

    /// <summary>Retries the pre-vote on each tick, because the other nodes may not have opened their replicas yet.</summary>
    /// <param name="goesFirst">Whether this replica is the preferred leader and its ticks are slowed.</param>
    public void Tick(bool goesFirst)
    {
        // After a vote, another pre-vote could disturb an election that is about to succeed. A later term alone may stem from before the start.
        _isOver |= (core.Term != _firstTerm && !core.Vote.IsNone) || !core.Leader.IsNone;
        if (goesFirst && !_isOver) core.StandFirst();
    }
}
