using System.Collections.Immutable;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>A point-in-time snapshot of the member table. It is immutable, and the messages that it holds must not be modified.</summary>
/// <param name="Self">The node that owns the table.</param>
/// <param name="ClusterId">The cluster id, or an empty string before the node belongs to a cluster.</param>
/// <param name="View">The number of the last committed decision known to this node.</param>
/// <param name="Members">All known members by uid, including Removed ones.</param>
/// <param name="CoordinatorVoters">The coordinator group's voters.</param>
/// <param name="Partitions">The partition map, once it exists.</param>
/// <param name="Capability">The cluster's capability level, which all members support (see <see cref="Capabilities"/>).</param>
/// <param name="Removal">The policy in effect for removing Unreachable members (see <see cref="RemovalPolicies"/>).</param>
public sealed record MembershipSnapshot(
    NodeUid Self,
    string ClusterId,
    ulong View,
    ImmutableSortedDictionary<NodeUid, Member> Members,
    ImmutableArray<NodeUid> CoordinatorVoters,
    PartitionMap? Partitions,
    uint Capability = 0,
    RemovalPolicy? Removal = null)
{
    /// <summary>Gets the callers that may access the cluster, or null if no access list has been set yet.</summary>
    internal AccessList? Access { get; init; }

    /// <summary>Gets what the cluster remembers about its continuous backup, or null.</summary>
    internal ArchiveState? Archive { get; init; }

    /// <summary>Gets the builds that application nodes run or have recently run, or null if there has never been one.</summary>
    internal ApplicationBuilds? Applications { get; init; }

    /// <summary>Gets whether every member requires tokens, whatever its own settings say.</summary>
    internal bool IsClosed { get; init; }

    /// <summary>Gets whether the node may run only membership and its admin endpoints (see <see cref="UpgradeGate"/>).</summary>
    internal bool IsGated => UpgradeGate.IsClosedAt(Capability);

    /// <summary>Creates a snapshot without members, for a node that does not know its cluster yet.</summary>
    internal static MembershipSnapshot Empty(NodeUid self) =>
        new(self, "", 0, ImmutableSortedDictionary<NodeUid, Member>.Empty, [], null);

    /// <summary>Returns the member with the given uid, or null if the snapshot does not contain it.</summary>
    public Member? Find(NodeUid uid) => Members.GetValueOrDefault(uid);

    /// <summary>Finds a member by name, address or uid. If a name has been reused, the current member takes precedence over a removed one.</summary>
    internal Member? FindCalled(string node) =>
        Members.Values.Where(m => Names.Mean(node, m.Uid.Value, m.Name, m.Address)).MinBy(m => m.State == MemberState.Removed);

    /// <summary>
    /// Finds the non-removed member at an address. If there are two, as when one has replaced another that failed, returns the active one.
    /// </summary>
    public Member? FindByAddress(string address)
    {
        Member? found = null;
        foreach (var member in Members.Values)
        {
            if (member.State == MemberState.Removed || !string.Equals(member.Address, address, StringComparison.Ordinal)) continue;
            if (member.IsActive) return member;
            found ??= member;
        }

        return found;
    }

    /// <summary>Returns whether requests may be sent to an address. They may not be sent to Removed, Unreachable or unknown nodes.</summary>
    internal bool IsSendable(string address) => FindByAddress(address) is { State: not MemberState.Unreachable };

    /// <summary>Gets the number of members that are not Removed, which are those that count toward "more than half" (guarantee G5).</summary>
    internal int Standing
    {
        get
        {
            var count = 0;
            foreach (var member in Members.Values)
                if (member.State != MemberState.Removed) count++;
            return count;
        }
    }
}
