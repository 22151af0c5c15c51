// With --Seeds this is a load client that a test controls over HTTP. Otherwise it is a node that hosts the grains.
using ActorCluster;
using ActorCluster.Client;
using Application;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

if (new ConfigurationBuilder().AddCommandLine(args).Build()["Seeds"] is not { } seeds)
{
    var builder = Host.CreateApplicationBuilder(args);
    builder.Services
        .AddActorCluster(builder.Configuration.GetSection("ActorCluster"), node => builder.Configuration.Bind("Grains", node.Grains = new()))
        .AddGrains(typeof(Workload).Assembly);
#if WORKFLOWS
    ActorCluster.Workflows.WorkflowServices.AddWorkflows(builder.Services, typeof(Workload).Assembly);
#endif
    await builder.Build().RunAsync();
    return;
}

var app = WebApplication.CreateSlimBuilder(args).Build();
await using var client = await ActorClusterClient.ConnectAsync(seeds.Split(','), new() { RequestTimeout = TimeSpan.FromSeconds(30) });
var load = new LoadDriver(client, app.Configuration.GetValue<long>("FirstOperation"));
var running = load.RunAsync();
app.MapGet("/attempts", () => load.Attempts);
app.MapGet("/acknowledged", load.WaitForAcknowledgmentsAsync);
app.MapGet("/effects", load.ReadEffectsAsync);
app.MapPost("/throttle", load.Throttle);
app.MapPost("/stop", async () =>
{
    load.Stop();
    await running;
});
await app.RunAsync();
