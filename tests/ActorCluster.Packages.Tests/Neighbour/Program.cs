// Uses gRPC and Proto.Actor for its own ends, in the same process as a node with a grain of docs/guides/interfaces.md, and a client of a cluster.
// Arguments: its node's address and data directory, its port for gRPC, a node of another cluster.
using ActorCluster;
using ActorCluster.Client;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Neighbour;
using Proto;
using Shop;

var (address, data, port, other) = (args[0], args[1], int.Parse(args[2]), args[3]);
var builder = WebApplication.CreateBuilder();
builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenLocalhost(port, listen => listen.Protocols = HttpProtocols.Http2));
builder.Services.AddGrpc();
builder.Services.AddActorCluster(node =>
{
    (node.Name, node.Listen, node.DataDirectory) = ("n1", address, data);
    (node.Seeds, node.Expect) = ([address], 1);
}).AddGrains();
await using var app = builder.Build();
app.MapGrpcService<GreeterService>();
await app.StartAsync();
await app.Services.GetRequiredService<ClusterNode>().Joined;
Console.WriteLine("The node is up.");
var total = await app.Services.GetRequiredService<IGrainCaller>().Basket("alice").AddAsync(new AddItem { Sku = "book", Count = 2 });
Console.WriteLine($"The basket has {total.Count} books.");

using var channel = GrpcChannel.ForAddress($"http://localhost:{port}");
Console.WriteLine((await new Greeter.GreeterClient(channel).GreetAsync(new Name { Text = "gRPC" })).Text);

await using var system = new ActorSystem();
var greeter = system.Root.Spawn(Props.FromFunc(context =>
{
    if (context.Message is Name name) context.Respond(new Greeting { Text = $"Hello from {name.Text}." });
    return Task.CompletedTask;
}));
Console.WriteLine((await system.Root.RequestAsync<Greeting>(greeter, new Name { Text = "Proto.Actor" })).Text);

await using var client = await ActorClusterClient.ConnectAsync([other]);
await client.Kv.PutAsync("greeting", "Hello from the cluster."u8.ToArray());
Console.WriteLine(System.Text.Encoding.UTF8.GetString((await client.Kv.GetAsync("greeting"))!.Bytes.Span));
await app.StopAsync();

sealed class GreeterService : Greeter.GreeterBase
{
    public override Task<Greeting> Greet(Name request, ServerCallContext context) =>
        Task.FromResult(new Greeting { Text = $"Hello from {request.Text}." });
}
