using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Proto.Remote;

namespace ActorCluster;

/// <summary>
/// Determines which actors clients may reach: those that <see cref="ClientAccess.Default"/> allows, except the actors that nodes use internally.
/// </summary>
static class NodeClientAccess
{
    /// <summary>The actors that only nodes may reach, each with the one request type that clients may send to it, if any.</summary>
    static readonly (string Id, string? ClientsQuestion)[] ForNodes =
    [
        (MembershipService.ActorName, GetTopology.Descriptor.FullName),
        (MembershipService.ProbeName, null),
        (PartitionHost.ActorName, null),
        (PlacementActor.ActorName, null),
        (WellKnownNames.HostActor, Locate.Descriptor.FullName),
        (Admin.LeaderDiscoveryActor.Name, null),
    ];

    public static bool Allows(ClientMessage message)
    {
        if (!ClientAccess.Default(message)) return false;
        // $1, $2, … are where this node awaits responses from other nodes, including commit confirmations. A client that guessed an id could forge
        // one.
        if (GeneratedNames.Includes(message.TargetId)) return false;
        // A grain's kind can begin with the same prefix; the epoch at the end of its id distinguishes it from a Raft actor.
        if (message.TargetId.StartsWith(RaftHost.ActorPrefix, StringComparison.Ordinal))
            return message.TargetId.Contains('@', StringComparison.Ordinal);

        foreach (var (id, question) in ForNodes)
        {
            if (string.Equals(id, message.TargetId, StringComparison.Ordinal))
                return string.Equals(question, message.TypeName, StringComparison.Ordinal);
        }

        return true;
    }
}
