using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership.Actors;

/// <summary>A node's membership settings.</summary>
public sealed record MembershipOptions
{
    /// <summary>Gets the name of the node, which must be unique in the cluster.</summary>
    public required string Name { get; init; }

    /// <summary>Gets the host:port of the node's HTTP endpoint, or an empty string if it has none.</summary>
    public string HttpAddress { get; init; } = "";

    /// <summary>Gets the software version that the node reports to the other members.</summary>
    public string Version { get; init; } = "";

    /// <summary>Gets the node's roles, for applications that place work by role.</summary>
    public IReadOnlyList<string> Roles { get; init; } = [];

    /// <summary>
    /// Gets the node's failure domain, such as a rack or data center. Nodes in one zone may fail together, so voters and replicas are spread across
    /// zones.
    /// </summary>
    public string Zone { get; init; } = "";

    /// <summary>
    /// Gets the policy that this node requests for removing Unreachable members. A policy takes effect when all members request it (see
    /// <see cref="RemovalPolicies"/>).
    /// </summary>
    public RemovalPolicy Removal { get; init; } = new();

    /// <summary>Gets whom the node admits by its own settings (see <see cref="AccessModes"/>).</summary>
    internal AccessMode Access { get; init; }

    /// <summary>
    /// Gets the capability level that the node advertises and supports. Only tests set it lower than <see cref="Capabilities.Current"/>.
    /// </summary>
    public uint Capability { get; init; } = Capabilities.Current;

    /// <summary>
    /// Gets the callback that measures the node's load every <see cref="MembershipActor.LoadEveryMs"/>. It must return quickly. If null, no load is
    /// reported.
    /// </summary>
    public Func<NodeLoad>? MeasureLoad { get; init; }

    /// <summary>
    /// Gets the callback that returns how long writes have been waiting for the node's log without progress. It is called frequently and from any
    /// thread, so it must not block. A node whose log stalls for five seconds is impaired. Null if the node's workload needs no disk.
    /// </summary>
    public Func<TimeSpan>? LogStalledFor { get; init; }

    /// <summary>Gets the callback that returns whether the node's disk is full.</summary>
    internal Func<bool>? IsDiskFull { get; init; }

    /// <summary>Gets whether the node keeps its data only in memory, so that other nodes are preferred for replicas and votes.</summary>
    public bool IsDiskless { get; init; }

    /// <summary>Gets whether the node has a continuous backup. A cluster that such nodes form first looks for the backup of a lost one.</summary>
    public bool HasBackup { get; init; }

    /// <summary>Gets the seeds at which to discover nodes (see <see cref="SeedSource"/>). They may include the node's own address.</summary>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>Gets the number of blank nodes that form the initial cluster. It is ignored once the cluster exists.</summary>
    public int Expect { get; init; } = 1;

    /// <summary>Gets the number of partitions in a new cluster.</summary>
    public int Partitions { get; init; } = 16;

    /// <summary>Gets the number of replicas per partition in a new cluster.</summary>
    public int ReplicationFactor { get; init; } = 3;

    /// <summary>Gets how long the node quarantines a process that turned out not to belong to its cluster.</summary>
    public TimeSpan Quarantine { get; init; } = TimeSpan.FromMilliseconds(QuarantineList.DefaultDurationMs);

    /// <summary>Gets the settings of the gossip protocol.</summary>
    public GossipOptions Gossip { get; init; } = new();

    /// <summary>Gets the settings of the failure detector.</summary>
    public DetectorOptions Detector { get; init; } = new();

    /// <summary>
    /// Gets a value that indicates whether probes are also sent over UDP, on the same port number as the cluster port. If UDP is blocked, probes go
    /// to the probe actors over the links.
    /// </summary>
    public bool UdpProbes { get; init; } = true;

    /// <summary>
    /// Gets the settings that the coordinator's leader uses to decide on membership changes, such as the grace period before a removal.
    /// </summary>
    public CoordinatorPolicyOptions Policy { get; init; } = new();

    /// <summary>Gets the timing of cluster formation.</summary>
    public FormingTiming Forming { get; init; } = new();
}
