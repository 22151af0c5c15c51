// This node hosts odometers. Over HTTP, a test makes it read them, freezes its clock and cuts its links.
global using ActorCluster.Testing;
using ActorCluster;
using ActorCluster.Testing.Odometers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using OdometerApplication;

var time = new FreezableTime();
using var links = new RelayedLinks();
var builder = WebApplication.CreateSlimBuilder(args);
builder.WebHost.UseUrls($"http://{builder.Configuration["ActorCluster:Http"]}");
builder.Services.AddSingleton<TimeProvider>(time).AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrain<OdometerGrain>();

var app = builder.Build();
var node = app.Services.GetRequiredService<ClusterNode>();
NodeRoutes.Redirect(node, address => links.To(address).Address);
app.MapGet("/lowest", async (string identity, int calls) =>
    (await Task.WhenAll(Enumerable.Range(0, calls).Select(_ => node.Grains.Odometer(identity).Read()))).Min());
app.MapPost("/freeze", time.Freeze);
app.MapPost("/thaw", time.Thaw);
app.MapPost("/cut", (string to) => links.To(to).Cut());
app.MapPost("/repair", (string to) => links.To(to).Repair());
await app.RunAsync();
