using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Membership;

/// <summary>Starts this node's replica of the coordinator group, either from the node's log or as a new replica with the given voters.</summary>
/// <param name="machine">The replica's state machine.</param>
/// <param name="voters">
/// The initial voters. A node that joins an existing group is not among them, because it must not decide anything before it has the group's log. If
/// the list is empty, no new replica is created.
/// </param>
/// <param name="mustExist">Whether the replica has run before, in which case a missing log means that the log was lost.</param>
/// <returns>The replica, or null if there is no log and no new replica is to be created.</returns>
delegate IReplicaGroup? StartCoordinatorGroup(IStateMachine machine, IReadOnlyList<NodeUid> voters, bool mustExist);

/// <summary>Runs the coordinator group on a <see cref="RaftHost"/>.</summary>
static class CoordinatorGroup
{
    /// <summary>Returns a delegate that starts the coordinator replica on the given host.</summary>
    /// <param name="host">The host of the node's Raft groups.</param>
    /// <param name="recovered">The groups recovered from the node's storage (<see cref="NodeStorage.Groups"/>).</param>
    public static StartCoordinatorGroup On(RaftHost host, IReadOnlyList<RecoveredGroup> recovered) => (machine, voters, mustExist) =>
    {
        foreach (var group in recovered)
        {
            // A replica that was removed from the group has no state to run from until the node becomes a voter again.
            if (group.Group != GroupId.Coordinator || group.Suspicion is { IsForgotten: true } && voters.Count == 0) continue;
            return host.Start(group, () => machine);
        }

        // An empty replica with an existing uid would have forgotten its votes and the entries that it acknowledged.
        if (mustExist)
            throw new InvalidDataException(
                "the coordinator's log is missing from the data directory of a node that was a voter; empty the whole directory");
        if (voters.Count == 0) return null;
        var config = new GroupConfig();
        config.Voters.Add(voters.Select(v => v.Value));
        return host.Start(GroupId.Coordinator, config, () => machine);
    };
}
