using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>An action that the actor shell must perform for the <see cref="FormingNode"/>.</summary>
abstract record FormingOutput;

/// <summary>Sends a message to the <c>membership</c> actor of the node at the address.</summary>
sealed record SendForming(string Address, FormingMessage Message) : FormingOutput;

/// <summary>
/// Persists and syncs the state, then calls <see cref="FormingNode.Persisted"/> with the token. Responses that depend on the state are held until
/// then.
/// </summary>
sealed record PersistForming(ulong Token, FormingState State) : FormingOutput;

/// <summary>
/// Reports that the cluster exists and its configuration is durable on this node. The shell stores the cluster id and acts as an initial member.
/// </summary>
sealed record ClusterFormed(FormedCluster Cluster) : FormingOutput;

/// <summary>Reports that another node already belongs to a cluster. The shell requests to join it.</summary>
sealed record ClusterFound(string ClusterId, string Address) : FormingOutput;

/// <summary>
/// Reports that this node and a peer reject each other because their settings or cluster ids differ. The message names both values.
/// </summary>
sealed record FormingRefused(NodeInfo Peer, string Message) : FormingOutput;

/// <summary>The intervals and timeouts of cluster formation, in milliseconds on the shell's monotonic clock.</summary>
/// <param name="HelloMs">The interval between rounds of hello messages.</param>
/// <param name="ContactMs">The time after which a silent node is no longer in contact.</param>
/// <param name="BallotMs">The time, plus a random amount of up to the same length, after which an unfinished ballot is followed by another.</param>
/// <param name="LookMs">
/// The discovery timeout. No cluster is formed until every seed has responded or this time has passed since discovery began. A node that can
/// form a cluster alone always waits this long, because the members of a cluster that it has forgotten need not be among its seeds.
/// </param>
public sealed record FormingTiming(long HelloMs = 150, long ContactMs = 2000, long BallotMs = 1000, long LookMs = 3000)
{
    /// <summary>Gets whether a node that can form a cluster alone skips listening for members, as it does in development and tests.</summary>
    internal bool FormsAtOnce { get; init; }
}

/// <summary>The phase of cluster formation.</summary>
public enum FormingPhase
{
    /// <summary>Fewer than the expected number of blank nodes are in contact.</summary>
    Waiting,

    /// <summary>Enough nodes are in contact. They are binding to one set and running Paxos.</summary>
    Agreeing,

    /// <summary>An earlier attempt may have formed a cluster with nodes that are now missing.</summary>
    Blocked,

    /// <summary>A cluster exists, and this node is joining it.</summary>
    Joining,

    /// <summary>This node belongs to a cluster.</summary>
    Formed,
}

/// <summary>The human-readable status of cluster formation.</summary>
/// <param name="Phase">The current phase.</param>
/// <param name="Expect">The number of nodes that form the initial cluster.</param>
/// <param name="InContact">The names of the blank nodes in contact, starting with this node.</param>
/// <param name="Missing">What the node is waiting for: seeds that have not responded, or the number of further nodes needed.</param>
/// <param name="Problems">Rejections, and the reason that formation is blocked.</param>
public sealed record FormingStatus(
    FormingPhase Phase,
    int Expect,
    IReadOnlyList<string> InContact,
    IReadOnlyList<string> Missing,
    IReadOnlyList<string> Problems);
