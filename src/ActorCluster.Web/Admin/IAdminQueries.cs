using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Figures;
using ActorCluster.Web.Access;
using ActorCluster.Web.Dashboard;
using Google.Protobuf;

namespace ActorCluster.Web.Admin;

/// <summary>Provides this node's current view of the cluster, as the admin actor reports it.</summary>
interface IAdminQueries
{
    Members Members();

    Groups Groups();

    Partitions Partitions();

    /// <summary>Returns which node runs what, or null while the node is starting.</summary>
    ValueTask<DeploymentReport?> DeploymentAsync(CancellationToken ct) => ValueTask.FromResult<DeploymentReport?>(null);

    /// <summary>Returns the application nodes that are attached to this node, as of their last heartbeats.</summary>
    IEnumerable<DeployedNode> ApplicationNodes() => [];

    /// <summary>Gets a value that indicates whether this is an application node, which reports only its health and its metrics.</summary>
    bool IsApplicationNode => false;

    /// <summary>Gets the health of an application node that has started, or null for a member.</summary>
    HealthReport? ApplicationHealth => null;

    /// <summary>On an application node, returns why a token may not read its metrics, or null if it may.</summary>
    Task<Failure?> CheckReaderAsync(string token) =>
        Task.FromResult<Failure?>(Failures.NotExecuted(ErrorCode.Refused, "this node cannot check tokens"));

    /// <summary>Gets a value that indicates whether the node is about to stop, in which case callers should use other nodes.</summary>
    bool IsStopping { get; }

    /// <summary>Gets a human-readable reason why the node does not serve requests yet, or an empty string once it has started.</summary>
    string Starting => "";

    /// <summary>Gets the token and audit log operations, or null if they are not available yet.</summary>
    IAccessOperations? Access => null;

    /// <summary>Starts a query for the grains of a kind, or returns null while the node is starting.</summary>
    GrainQuery? ListGrains(string kind) => null;

    /// <summary>Gets human-readable warnings about the node itself.</summary>
    IReadOnlyList<string> Warnings => [];

    /// <summary>Gets the warnings about dead letters and delayed deliveries that other members have reported.</summary>
    IReadOnlyList<string> ClusterWarnings => [];

    /// <summary>Gets the client that inspects and repairs grains, or null while the node is starting.</summary>
    GrainRepairClient? Repair => null;

    /// <summary>Gets the client that exports and imports grains, or null while the node is starting.</summary>
    GrainTransferClient? Transfer => null;

    /// <summary>Gets the dead-letter queues of the cluster, or null while the node is starting.</summary>
    DeadLetterClient? DeadLetters => null;

    /// <summary>Adds an operator's action to the audit log.</summary>
    void Audit(AuditEntry entry)
    {
    }

    /// <summary>Gets the source of each member's own statistics, or null if it is not available.</summary>
    IMemberFigures? Figures => null;

    /// <summary>Executes an operator's command.</summary>
    /// <param name="order">A message to the admin actor: <see cref="Drain"/>, <see cref="Remove"/> or <see cref="ChangePartition"/>.</param>
    /// <param name="by">The operator's name, for the audit log.</param>
    /// <param name="from">The operator's address.</param>
    /// <param name="ct">The deadline.</param>
    /// <returns>The failure, or null if the command succeeded.</returns>
    ValueTask<Failure?> OperateAsync(IMessage order, string by, string from, CancellationToken ct) =>
        ValueTask.FromResult<Failure?>(Failures.NotExecuted(ErrorCode.NotAMember, "this node does not accept operator commands"));

    /// <summary>Reads the committed state of a grain for display.</summary>
    ValueTask<GrainStateTold> ReadGrainAsync(string kind, string identity, CancellationToken ct) =>
        ValueTask.FromResult(new GrainStateTold { Failure = Failures.NotExecuted(ErrorCode.NotAMember, "this node does not host grains") });
}
