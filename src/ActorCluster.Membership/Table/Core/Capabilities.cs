using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// The version gate. Every member must understand a command before a new version may write it to a replicated log. Each build has a capability level,
/// and the cluster's level is one that all non-removed members have reached. It rises automatically and never falls. Code checks
/// <c>snapshot.Capability >= N</c> before it proposes a command of level N.
/// </summary>
static class Capabilities
{
    /// <summary>
    /// The level of this build. Levels up to 11 are released and closed, so a new kind of command or a new meaning of one needs a higher level.
    /// </summary>
    public const uint Current = ProtocolLevels.Current;

    /// <summary>The lowest level at which this build serves data. Below it, a node runs only membership and its admin endpoints.</summary>
    public const uint Oldest = ProtocolLevels.Oldest;

    /// <summary>The cluster's level once these are its members: what all of them understand, and never less than before.</summary>
    public static uint Of(IEnumerable<MemberRecord> members, uint before) =>
        Math.Max(before, members.Where(m => m.State != MemberState.Removed).Select(m => m.Node.Capability).DefaultIfEmpty().Min());

    /// <summary>Returns why a node's level is too low for it to be a member, or null if it is high enough.</summary>
    public static string? Refusal(NodeInfo node, uint cluster) => node.Capability >= cluster
        ? null
        : $"node {node.Name} (version {node.Version}) has capability level {node.Capability}, the cluster has level {cluster}: "
            + $"start it with a newer version";
}
