using ActorCluster.Client;
using Market.Checks;
using Market.Contracts;
using Market.Workflows;

SkuConverter.Register();

var builder = WebApplication.CreateBuilder(args);
var options = new ActorClusterClientOptions { RequestTimeout = Check.Timeout, Messages = [MessagesReflection.Descriptor, LampReflection.Descriptor] };
builder.Services.AddHostedService<WarmUp>();
builder.Services.AddActorClusterClient(builder.Configuration["Seeds"]!.Split(','), options).AddSingleton<IOutgoingGrainFilter, ShowPass>();
builder.Services.AddSignalR().AddActorCluster();

var app = builder.Build();
app.MapHub<MarketHub>("/hub");
app.MapChecks(() =>
{
    var client = app.Services.GetRequiredService<ActorClusterClient>();
    return new Caller(Caller.Client, app.Services, client.Kv, client.Tables, client.DeadLetters, client.Repair, client.Transfer, client.Cluster);
});
app.Run();
