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

    /// <summary>The level from which every retry of a handler continues its first run, also after the handler's own exception.</summary>
    internal const uint ContinuedRuns = 11;

    /// <summary>The level from which a data directory records the last incarnation that it has announced.</summary>
    internal const uint AnnouncedIncarnations = 11;

    /// <summary>The level from which a cluster writes an encrypted continuous backup.</summary>
    internal const uint EncryptedBackups = 11;

    /// <summary>The level from which a data directory records the end of its log.</summary>
    internal const uint RecordedLogEnd = 11;

    /// <summary>The level from which the ID of a new cluster ends with the time at which it formed.</summary>
    internal const uint DatedClusters = 11;

    /// <summary>The level from which a partition remembers the lost members that it has dropped without a replacement.</summary>
    internal const uint LostReplicas = 11;

    /// <summary>The level from which a partition remembers that an operator has chosen its leader.</summary>
    internal const uint OrderedLeaders = 11;

    /// <summary>The level from which tables can have the ordered form, and can be migrated to it.</summary>
    internal const uint OrderedTables = 11;

    /// <summary>The level from which a cluster commits that it requires tokens, and its members no longer send their secret.</summary>
    internal const uint ClosedClusters = 11;

    /// <summary>The level from which a partition can keep the states of a kind in an earlier version.</summary>
    internal const uint KeptStateVersions = 11;

    /// <summary>The level from which an identity can be erased, and a stored reply names its grain.</summary>
    internal const uint Erasures = 11;

    /// <summary>The cluster's level once these are its members: what all of them understand, and never less than before.</summary>
    public static uint Of(IEnumerable<MemberRecord> members, uint before) =>
        Math.Max(before, members.Where(m => m.State != MemberState.Removed).Select(m => m.Node.Capability).DefaultIfEmpty().Min());

    /// <summary>Returns why a node's level is too low for it to be a member, or null if it is high enough.</summary>
    public static string? Refusal(NodeInfo node, uint cluster) => node.Capability >= cluster
        ? null
        : $"node {node.Name} (version {node.Version}) has capability level {node.Capability}, the cluster has level {cluster}: "
            + $"start it with a newer version";
}
