using ActorCluster;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

// Hosts the purses of GrainTransactionTests, which starts it as `PurseNode node --name n1 --listen …`.
var builder = Host.CreateApplicationBuilder();
builder.Configuration.AddCommandLine(args[1..], ActorClusterSettings.All.ToDictionary(s => s.Option, s => $"ActorCluster:{s.Field}"));
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrains();
await builder.Build().RunAsync();
