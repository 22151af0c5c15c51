using ActorCluster.Links.Http;
using EdgeControlPlane;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
if (SettingsCheck.ProblemsOf(settings) is [_, ..] problems)
{
    problems.ForEach(Console.Error.WriteLine);
    return SettingsCheck.ExitCode;
}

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
// Without an operator key, every caller is an operator, so web pages of other origins must not reach the API.
if (string.IsNullOrEmpty(settings["Access:OperatorKey"])) app.UseOriginCheck();
app.UseMiddleware<StartupGate>();
app.UseMiddleware<RequestBatcher>();
app.UseAuditLog();
app.UseErrorBodies();
app.UseAccess();
app.UseKnownQueryParameters();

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
return 0;
