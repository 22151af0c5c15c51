using ActorCluster;
using ActorCluster.Testing.Fleet;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// Version 2 adds routes, version 3 makes vehicles durable, and version 4 removes routes.
var builder = Host.CreateApplicationBuilder();
builder.Configuration.AddCommandLine(args[1..], ActorClusterSettings.All.ToDictionary(s => s.Option, s => $"ActorCluster:{s.Field}"));
var version = builder.Configuration.GetValue<int>("fleet");
var (hasRoutes, isDurable) = (version is 2 or 3, version >= 3);
builder.Services.AddSingleton<Journal>().AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddProtoActors(proto =>
{
    proto.AddKind<Sensor>(Sensor.Kind).AddKind<Recorder>(Recorder.Board);
    if (hasRoutes) proto.AddKind<Recorder>(Recorder.Route);
    if (!isDurable) proto.AddKind<Recorder>(DurableVehicle.Name);
});
if (isDurable) builder.Services.AddGrain<DurableVehicle>();
builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<Driver>(services, hasRoutes, isDurable));
await builder.Build().RunAsync();
