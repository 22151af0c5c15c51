using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Defines which decisions are legal. The rules are checked when a command is accepted and again when it is applied. A merge never checks them,
/// because a node learns what was already agreed on and cannot reject it.
/// </summary>
static class MemberRules
{
    /// <summary>The maximum size of a node's information, which every member stores and forwards. A node that sends more is ignored.</summary>
    public const int MaxNodeBytes = 16 * 1024;

    /// <summary>The maximum size of a node's information at startup. It leaves space for the probe key and for what changes later.</summary>
    public const int MaxNodeBytesAtStart = MaxNodeBytes - 192;

    /// <summary>The maximum incarnation or counter. Both increase by one, so a larger value is invalid, and it could never be superseded.</summary>
    public const ulong MaxNumber = 1UL << 48;

    /// <summary>
    /// Validates node information, whether the node or another member sent it, before it is used. The information spreads to every member, so one
    /// invalid address would otherwise stop them all.
    /// </summary>
    public static bool IsWellFormed(NodeInfo? node) =>
        node is { Uid: not 0, Incarnation: <= MaxNumber } && node.Address.LastIndexOf(':') is > 0 and var colon
        && ushort.TryParse(node.Address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port != 0
        && node.CalculateSize() <= MaxNodeBytes;

    /// <summary>
    /// Returns whether a committed state transition is legal. The lifecycle is (none) → Joining → Up → Leaving → Removed. A member in any non-removed
    /// state can become Removed (if it is Unreachable for too long), and Removed → Joining requires a newer incarnation. A leave can be canceled
    /// until it completes: Leaving → Up.
    /// </summary>
    public static bool IsLegal(MemberState from, MemberState to) => (from, to) switch
    {
        (MemberState.Unspecified, MemberState.Joining) => true,
        (MemberState.Removed, MemberState.Joining) => true,
        (MemberState.Joining, MemberState.Up) => true,
        (MemberState.Up, MemberState.Leaving) => true,
        (MemberState.Leaving, MemberState.Up) => true,
        (MemberState.Joining or MemberState.Up or MemberState.Leaving, MemberState.Removed) => true,
        _ => false,
    };

    /// <summary>
    /// Finds a member that conflicts with a join request: one with a different uid and the same address or name that is neither Removed nor being
    /// replaced by the join.
    /// </summary>
    public static AuthorityConflict? FindConflict(IEnumerable<MemberRecord> members, NodeInfo node, IReadOnlyCollection<ulong> replaces)
    {
        foreach (var member in members)
        {
            if (member.State == MemberState.Removed || member.Node.Uid == node.Uid || replaces.Contains(member.Node.Uid)) continue;
            var sameAddress = string.Equals(member.Node.Address, node.Address, StringComparison.Ordinal);
            var sameName = string.Equals(member.Node.Name, node.Name, StringComparison.Ordinal);
            if (!sameAddress && !sameName) continue;
            var what = sameAddress ? $"address {node.Address}" : $"name '{node.Name}'";
            return new AuthorityConflict(node.Address, node.Name, new NodeUid(member.Node.Uid), new NodeUid(node.Uid),
                $"{what} belongs to member {new NodeUid(member.Node.Uid)} ({member.Node.Name} at {member.Node.Address}), "
                    + $"which is not Removed and not Unreachable");
        }

        return null;
    }

    /// <summary>
    /// Returns why a removed node cannot rejoin with its current incarnation, or null if it can. A removal fences all incarnations up to and
    /// including the removed one.
    /// </summary>
    /// <param name="known">The node's committed record, if any.</param>
    /// <param name="node">The node information in the join request.</param>
    public static string? RefuseRejoin(MemberRecord? known, NodeInfo node) =>
        known is { State: MemberState.Removed } && known.Node.Incarnation >= node.Incarnation
        ? $"node {new NodeUid(node.Uid)} was removed as incarnation {known.Node.Incarnation}; it joins again with a newer one, not {node.Incarnation}"
        : null;

    /// <summary>
    /// Returns whether two processes have the same uid and incarnation. Every start increments a data directory's incarnation, so there must be two
    /// directories, one of which is a copy.
    /// </summary>
    public static bool AreCopies(NodeInfo one, NodeInfo other) =>
        one.Uid == other.Uid && one.Incarnation == other.Incarnation && !string.Equals(one.SystemId, other.SystemId, StringComparison.Ordinal);

    /// <summary>
    /// Returns whether a process that claims to be a member may be running on a copy of that member's data: it is not the committed process and has a
    /// different address, so both may be alive.
    /// </summary>
    public static bool MayBeCopy(NodeInfo process, NodeInfo committed) =>
        !string.Equals(process.SystemId, committed.SystemId, StringComparison.Ordinal)
            && !string.Equals(process.Address, committed.Address, StringComparison.Ordinal);

    /// <summary>
    /// Finds another active member at the address that a member has just moved to. The moved member is still shown at that address, because the other
    /// member may have failed without being detected yet. If both were configured with the same address, only one is reachable, and the operator
    /// needs to know why.
    /// </summary>
    public static AuthorityConflict? FindOccupant(IEnumerable<Member> members, Member moved)
    {
        if (!moved.IsActive
            || members.FirstOrDefault(m => m.Uid != moved.Uid && m.IsActive && string.Equals(m.Address, moved.Address, StringComparison.Ordinal))
                is not { } other)
            return null;
        return new AuthorityConflict(
            moved.Address,
            moved.Name,
            other.Uid,
            moved.Uid,
            $"{moved.Name} says that it is at {moved.Address} now, and {other.Name} is there, or was a moment ago");
    }

    /// <summary>
    /// Finds a member that conflicts with a member that restarted with a newer incarnation. Only the same name is a conflict. The restarted member is
    /// trusted about its own address, and a member previously recorded there has moved or is gone, because addresses are reassigned and all members
    /// may change theirs at once.
    /// </summary>
    public static AuthorityConflict? FindNamesake(IEnumerable<MemberRecord> members, NodeInfo node) =>
        FindConflict(members.Where(m => string.Equals(m.Node.Name, node.Name, StringComparison.Ordinal)), node, []);
}
