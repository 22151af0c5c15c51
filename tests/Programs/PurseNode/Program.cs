using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Testing.Claims;
using ActorCluster.Testing.Observers;
using ActorCluster.Testing.Soak;
using ActorCluster.Workflows;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// Is the client that ObserverKillTests starts as `PurseNode watch BULLETIN SEED…` and then kills.
if (args is ["watch", var bulletin, .. var seeds])
{
    await using var client = await ActorClusterClient.ConnectAsync(seeds, new() { RequestTimeout = TimeSpan.FromMinutes(1) });
    await client.Bulletin(bulletin).Watch(new BulletinReader().On(client));
    await Task.Delay(TimeSpan.FromMinutes(5));
    return;
}

// Hosts the purses of GrainTransactionTests, which starts it as `PurseNode node --name n1 --listen …`.
var builder = Host.CreateApplicationBuilder();
builder.Configuration.AddCommandLine(args[1..], ActorClusterSettings.All.ToDictionary(s => s.Option, s => $"ActorCluster:{s.Field}"));
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrains();
var claimVersions = builder.Configuration.GetValue<int>("claims");
if (claimVersions >= 1) builder.Services.AddWorkflow<Claim>();
if (claimVersions >= 2) builder.Services.AddWorkflow<AuditedClaim>();
if (builder.Configuration.GetValue<TimeSpan?>("bill-retention") is { } retention)
    builder.Services.AddWorkflow<Bill>().Configure<WorkflowOptions>(options => options.Retention = retention);
await builder.Build().RunAsync();
