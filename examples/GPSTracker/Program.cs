using ActorCluster;
using ActorCluster.Client;
using GPSTracker;

var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddSignalR().AddActorCluster();
if (builder.Configuration["connect"] is { } seeds)
{
    builder.Services.AddActorClusterClient(seeds);
}
else
{
    var address = builder.Configuration["listen"] ?? "127.0.0.1:4070";
    builder.Services
        .AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Seeds, node.Expect) = ("tracker", address, [address], 1);
            (node.DataDirectory, node.RequestTimeout) = (ActorClusterOptions.InMemory, TimeSpan.FromSeconds(30));
        })
        .AddGrains()
        .AddHostedService<DeviceSimulator>();
}

var app = builder.Build();
app.UseFileServer();
app.MapHub<LocationHub>("/locationHub");
app.Lifetime.ApplicationStarted.Register(() => Console.WriteLine($"The map is at {app.Urls.First()}"));
await app.RunAsync();
