using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>
/// Tracks, on the coordinator's leader, whether the group has committed the decided voters as its configuration. Invariant: the result applies to one
/// specific list of voters, never to a list that is decided later. A leaving member is allowed to shut down based on this result, and its vote is
/// then lost.
/// </summary>
sealed class SettledVoters
{
    IReadOnlyList<NodeUid> _voters = [];

    /// <summary>The voters that the group was changing to when it last responded.</summary>
    IReadOnlyList<NodeUid> _inFlight = [];

    /// <summary>Returns whether the group has committed exactly these voters.</summary>
    public bool Are(IReadOnlyList<NodeUid> decided) => _voters.Count > 0 && _voters.SequenceEqual(decided);

    /// <summary>Clears the state. Called when this node gains or loses leadership.</summary>
    public void Reset() => _voters = _inFlight = [];

    /// <summary>
    /// Records a request to change the group to these voters. If they differ from the settled voters, the group counts as changing from now on.
    /// </summary>
    public void Asked(IReadOnlyList<NodeUid> voters)
    {
        if (!Are(voters)) _voters = [];
    }

    /// <summary>Records the group's response. It may arrive after different voters were decided, and implies nothing about those.</summary>
    public void Answered(IReadOnlyList<NodeUid> voters, MembershipChange answer)
    {
        _voters = answer == MembershipChange.Done ? voters : [];
        _inFlight = answer == MembershipChange.UnderWay ? voters : [];
    }

    /// <summary>
    /// Returns the next decision about the voters, or null. Only one change runs at a time. A change is abandoned for another only if it is waiting
    /// for a node that is permanently gone.
    /// </summary>
    /// <param name="decided">The decided voters.</param>
    /// <param name="view">The committed view in the leader's member table.</param>
    /// <param name="table">The leader's member table.</param>
    /// <param name="inContact">Returns whether the leader has recently heard directly from a member.</param>
    public CoordinatorCommand? Next(IReadOnlyList<NodeUid> decided, CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact)
    {
        if (Are(decided)) return CoordinatorPolicy.Voters(view, table, inContact);
        var waitsForTheLost = _inFlight.SequenceEqual(decided) && decided.Any(v => table.Find(v) is null or { State: MemberState.Removed });
        return waitsForTheLost ? CoordinatorPolicy.Voters(view, table, inContact, isOnItsWay: true) : null;
    }
}
