using ActorCluster;
using IndexedApplication;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

var builder = Host.CreateApplicationBuilder(args);
var node = builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster"));
if (builder.Configuration.GetValue<bool>("Indexed")) node.AddGrain<IndexedOrderGrain>();
else node.AddGrain<OrderGrain>();
await builder.Build().RunAsync();
