using System.Collections.Immutable;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Converts between a member's view of the cluster and the part of it that an application node needs.</summary>
static class StorageViews
{
    public static StorageView Of(MembershipSnapshot members, IEnumerable<KeyValuePair<string, string>> kindAliases) => new()
    {
        ClusterId = members.ClusterId,
        View = members.View,
        Members =
        {
            from member in members.Members.Values
            where member.State != MemberState.Removed
            select new MemberRecord { Node = member.Node, State = member.CommittedState, View = member.View },
        },
        Partitions = members.Partitions,
        Capability = members.Capability,
        KindAliases = { kindAliases.ToDictionary() },
    };

    /// <summary>Returns the member table of an application node, for which a storage node is unreachable unless it is attached to it.</summary>
    public static MembershipSnapshot ToSnapshot(StorageView view, NodeUid self, Func<string, bool> isAttachedTo)
    {
        var members = view.Members.ToImmutableSortedDictionary(record => new NodeUid(record.Node.Uid), MemberOf);

        // An application node writes no entry that it could not have written as a member of its own release.
        return new MembershipSnapshot(self, view.ClusterId, view.View, members, [], view.Partitions, Math.Min(view.Capability, Capabilities.Current));

        Member MemberOf(MemberRecord record)
        {
            var uid = new NodeUid(record.Node.Uid);
            var state = isAttachedTo(record.Node.Address) ? record.State : MemberState.Unreachable;
            return new Member(uid, record.Node, state, record.State, Suspected: false, record.Node.Incarnation, record.View, Evidence: "");
        }
    }
}
