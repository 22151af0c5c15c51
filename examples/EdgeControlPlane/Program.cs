using EdgeControlPlane;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
builder.Services.AddActorCluster(settings.GetSection("ActorCluster")).AddGrains();
builder.Services.AddFleetTables();
builder.Services.AddFleetRevision();
builder.Services.AddArtifacts(settings.GetSection("Artifacts"));
builder.Services.AddAccess(settings.GetSection("Access"));
builder.Services.AddEdgeJson();
builder.Services.AddOperations();
builder.Services.AddDevices();
builder.Services.AddNotices(settings.GetSection("Notices"));
builder.Services.AddPage();

var app = builder.Build();
app.UseMiddleware<Opening>();
app.UseMiddleware<Convoy>();
app.UseAuditLog();
app.UseErrorBodies();
app.UseAccess();

app.MapNodes();
app.MapFunctions();
app.MapArtifacts();
app.MapSchemas();
app.MapRoutes();
app.MapKeys();
app.MapOperations();
app.MapDevices();
app.MapPage();
// The runtime's own pages: /cluster/dashboard, /cluster/health, /cluster/metrics …
app.MapGroup("/cluster").MapActorCluster().RequireAuthorization(Access.Operate);
app.Run();
