using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Web.Access;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Dashboard.Statistics;
using ActorCluster.Web.DeadLetters;
using ActorCluster.Web.Deployments;
using ActorCluster.Web.Grains;
using ActorCluster.Web.Keys;
using ActorCluster.Web.OpenId;
using ActorCluster.Web.Queries;
using ActorCluster.Web.Repair;
using ActorCluster.Web.Tables;
using ActorCluster.Web.Transfer;
using ActorCluster.Web.Workflows;

namespace ActorCluster.Web.Routing;

/// <summary>Owns one node's handlers, which the routes of the static <see cref="RouteTable"/> call.</summary>
sealed class HttpHandlers : IDisposable
{
    readonly PrometheusMetrics? _metrics;

    public HttpHandlers(HttpApiSettings settings, MemoryBudget memory, IKvOperations kv, IAdminQueries admin, TimeProvider time, ILoggerFactory logs)
    {
        var deadlines = new Deadlines(time, settings.RequestTimeout);
        Keys = new KeysHandler(kv, deadlines);
        Kv = new KvHandler(kv, Keys, deadlines, memory.Bodies);
        Leases = new LeasesHandler(kv, deadlines);
        Tables = new TablesHandler(kv, deadlines, memory.Bodies);
        Queries = new GrainQueriesHandler(admin, deadlines);
        Transfer = new TransferHandler(admin, deadlines, memory.Bodies);
        Grains = new GrainsHandler(kv, admin, deadlines, memory.Bodies, time);
        Workflows = new WorkflowsHandler(kv, admin, deadlines, memory.Bodies, time);
        DeadLetters = new DeadLettersHandler(new DeadLetterOperations(admin), deadlines);
        Admin = new AdminHandler(settings.NodeName, admin, settings.Guard is null ? null : new HttpGate(settings.Guard, settings.Origins));
        Dashboard = new DashboardHandler(admin, new DashboardHub(admin, time, logs.CreateLogger("dashboard")), deadlines);
        Statistics = new StatisticsHandler(admin, time);
        Operator = new OperatorHandler(admin, deadlines);
        Repair = new RepairHandler(new RepairOperations(admin), deadlines, memory.Bodies);
        Access = new AccessHandler(admin, deadlines);
        Deployment = new DeploymentHandler(admin);
        Sessions = new SessionHandler(settings.Guard is not null);
        SignIn = new SignInHandler(settings.Issuer, settings.Origins, logs.CreateLogger("sign-in"));
        _metrics = settings.Metrics ? new PrometheusMetrics { Logger = logs.CreateLogger("http") } : null;
    }

    public KeysHandler Keys { get; }
    public KvHandler Kv { get; }
    public LeasesHandler Leases { get; }
    public TablesHandler Tables { get; }
    public GrainQueriesHandler Queries { get; }
    public TransferHandler Transfer { get; }
    public GrainsHandler Grains { get; }
    public WorkflowsHandler Workflows { get; }
    public DeadLettersHandler DeadLetters { get; }
    public AdminHandler Admin { get; }
    public DashboardHandler Dashboard { get; }
    public StatisticsHandler Statistics { get; }
    public OperatorHandler Operator { get; }
    public RepairHandler Repair { get; }
    public AccessHandler Access { get; }
    public DeploymentHandler Deployment { get; }
    public SessionHandler Sessions { get; }
    public SignInHandler SignIn { get; }

    public ValueTask WriteMetricsAsync(HttpContext http, Caller? caller)
    {
        if (_metrics is null)
            return JsonResponse.WriteAsync(http, StatusCodes.Status404NotFound, "MetricsOff", "Metrics are disabled: Metrics is false on this node");
        http.Response.ContentType = PrometheusMetrics.ContentType;
        return new ValueTask(http.Response.WriteAsync(KindFilter.Metrics(_metrics.Write(), caller)));
    }

    public void Dispose()
    {
        Dashboard.Dispose();
        _metrics?.Dispose();
    }
}
