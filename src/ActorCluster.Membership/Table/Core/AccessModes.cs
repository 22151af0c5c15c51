using ActorCluster.Membership.Compatibility;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>Decides whether a cluster is closed, which means that every member requires tokens whatever its own settings say.</summary>
static class AccessModes
{
    /// <summary>Returns whether a node with this mode requires tokens even while the cluster is open.</summary>
    public static bool Closes(this AccessMode mode) => mode is AccessMode.Secret or AccessMode.Tokens;

    /// <summary>Returns whether the cluster is closed once these are its members. That changes only when all of them agree.</summary>
    public static bool IsClosed(IEnumerable<MemberRecord> members, uint level, bool before) =>
        ReplayRules.RecordsClosedClusters(level) && (Standing(members).Select(node => node.Access.Closes()).Distinct().ToArray() is [var agreed]
            ? agreed
            : before);

    /// <summary>Returns why a node with this mode must not be a member, or null.</summary>
    public static string? Refusal(AccessMode mode, CommittedView view) => mode switch
    {
        AccessMode.Open when view.IsClosed =>
            "the cluster is closed, so each of its nodes needs the cluster's secret, or Tokens with a certificate. To open it, keep those, and "
            + "restart every node with Insecure=true",

        // The secret alone must not lock out the callers of a running cluster.
        AccessMode.Secret when !view.IsClosed && Standing(view.Members).Any(node => node.Access == AccessMode.Open) =>
            "the cluster is open, and the secret would lock out every caller without a token. Add Insecure=true until all nodes have the secret "
            + "and all callers a token. Add Tokens=true instead if the cluster already requires tokens, or if you restart all nodes together",
        _ => null,
    };

    static IEnumerable<NodeInfo> Standing(IEnumerable<MemberRecord> members) =>
        members.Where(member => member.State != MemberState.Removed).Select(member => member.Node);
}
