using ActorCluster.Access;
using ActorCluster.Admin;
using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Tables.Typed;
using ActorCluster.Web.Access;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Grains;
using ActorCluster.Web.Keys;
using Google.Protobuf;

namespace ActorCluster.Hosting;

/// <summary>Adapts this process's node to the interfaces that the HTTP API uses.</summary>
sealed class NodeOperations(ClusterNode node) : IKvOperations, IAdminQueries
{
    /// <summary>Gets the keys once the node has joined. Before that they would wait, but a load balancer needs an immediate rejection.</summary>
    public KeyOperations? Keys => node is { Starting: "", Joined.IsCompleted: true } ? node.Kv : null;

    public IGrainOperations? Grains => node.Starting.Length == 0 ? new NodeGrainOperations(node.JsonGrains, node.Kinds) : null;

    public TableClient? Tables => node.Starting.Length == 0 ? node.TablesOfApis : null;

    public ValueTask<KvReply> ExecuteAsync(string key, KvRequest request, CancellationToken ct) => node.Starting.Length == 0
        ? node.Kv.ExecuteAsync(key, request, ct)
        : ValueTask.FromResult(new KvReply { Failure = Failures.NotExecuted(ErrorCode.NotAMember, node.Starting) });

    public Members Members() => node.Members();

    public Groups Groups() => node.GroupReport();

    public Partitions Partitions() => node.Partitions();

    public IAccessOperations? Access => node.Starting.Length == 0 ? node.Access.Service : null;

    public GrainQuery? ListGrains(string kind) => node.Starting.Length == 0 ? node.Grains.ListGrains(kind) : null;

    public async ValueTask<DeploymentReport?> DeploymentAsync(CancellationToken ct) =>
        node.Starting.Length == 0 ? await node.Deployment.ReportAsync(ct).ConfigureAwait(false) : null;

    public IEnumerable<DeployedNode> ApplicationNodes() => node.Starting.Length == 0 && !node.IsApplication ? node.Deployment.ApplicationNodes() : [];

    public bool IsApplicationNode => node.IsApplication;

    public HealthReport? ApplicationHealth => node.ApplicationHealth;

    public Task<Failure?> CheckReaderAsync(string token) => node.CheckReaderAsync(token);

    public bool IsStopping => node.IsStopping;

    public string Starting => node.Starting;

    public IReadOnlyList<string> Warnings => node.Warnings;

    public IReadOnlyList<string> ClusterWarnings => [.. node.ClusterWarnings.Select(warning => $"{warning.Node}: {warning.Text}")];

    public GrainTransferClient? Transfer => node.Starting.Length == 0 ? node.Transfer : null;

    public DeadLetterClient? DeadLetters => node.Starting.Length == 0 ? node.DeadLetters : null;

    public void Audit(AuditEntry entry) => node.Access.Audit(entry);

    public GrainRepairClient? Repair => node.Starting.Length == 0 ? node.Repair : null;

    public IMemberFigures? Figures => node.Starting.Length == 0 ? node.Figures : null;

    public ValueTask<Failure?> OperateAsync(IMessage order, string by, string from, CancellationToken ct) => node.Starting.Length == 0
        ? AdminActor.AskAsync(node.System, order, new CallerInfo(by, from, Failure: null), ct)
        : ValueTask.FromResult<Failure?>(Failures.NotExecuted(ErrorCode.NotAMember, node.Starting));

    public ValueTask<GrainStateTold> ReadGrainAsync(string kind, string identity, CancellationToken ct) => node.Starting.Length == 0
        ? node.ReadGrainAsync(kind, identity, ct)
        : ValueTask.FromResult(new GrainStateTold { Failure = Failures.NotExecuted(ErrorCode.NotAMember, node.Starting) });
}
