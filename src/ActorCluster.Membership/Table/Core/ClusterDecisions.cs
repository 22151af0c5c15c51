using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Raised when a new set of voters is decided for the coordinator group. The leader then changes the group's configuration to match. The voters are
/// given as comma-separated names, and the previous list is empty on a node that knew of no voters.
/// </summary>
sealed record VotersDecided(string Previous, string Voters, ulong View) : MembershipEvent;

/// <summary>
/// Raised when the cluster's capability level increases because all members support a higher level (see <see cref="Capabilities"/>).
/// </summary>
sealed record CapabilityRaised(uint Previous, uint Level, ulong View) : MembershipEvent;

/// <summary>Raised when a different removal policy takes effect because all members request it (see <see cref="RemovalPolicies"/>).</summary>
sealed record RemovalPolicyDecided(string Previous, string Policy, ulong View) : MembershipEvent;

/// <summary>Creates events for the cluster-wide decisions in a committed view, as opposed to the states of its members.</summary>
static class ClusterDecisions
{
    /// <summary>Adds an event for each cluster-wide decision that differs in the later view.</summary>
    public static void AddTo(EventBacklog events, CommittedView before, CommittedView after)
    {
        if (!before.CoordinatorVoters.Equals(after.CoordinatorVoters))
            events.Add(new VotersDecided(NamesIn(before, before.CoordinatorVoters), NamesIn(after, after.CoordinatorVoters), after.View));
        if (before.Capability != after.Capability) events.Add(new CapabilityRaised(before.Capability, after.Capability, after.View));
        if (!Equals(before.Removal, after.Removal))
            events.Add(new RemovalPolicyDecided(
                before.Removal is null ? "" : RemovalPolicies.Text(before.Removal), RemovalPolicies.Text(after.Removal), after.View));
    }

    static string NamesIn(CommittedView view, IEnumerable<ulong> uids) =>
        string.Join(", ", uids.Select(uid => view.Members.FirstOrDefault(m => m.Node.Uid == uid)?.Node.Name ?? new NodeUid(uid).ToString()));
}
