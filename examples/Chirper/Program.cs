using System.Net;
using System.Net.Sockets;
using ActorCluster;
using ActorCluster.Client;
using Chirper;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var timeout = TimeSpan.FromSeconds(30);
var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Critical);
if (builder.Configuration["connect"] is { } seeds)
{
    builder.Services.AddActorClusterClient(seeds, new() { RequestTimeout = timeout });
}
else
{
    var address = builder.Configuration["listen"] ?? FreeAddress();
    builder.Services
        .AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Seeds, node.Expect) = ("chirper", address, [address], 1);
            (node.DataDirectory, node.RequestTimeout) = (ActorClusterOptions.InMemory, timeout);
        })
        .AddGrains();
    Console.WriteLine($"To join from another terminal, run this program with --connect {address}\n");
}

using var host = builder.Build();
await host.StartAsync();
var shell = Task.Run(new Shell(host.Services.GetRequiredService<IGrainCaller>()).RunAsync);
var stopped = host.WaitForShutdownAsync();
await Task.WhenAny(shell, stopped).Unwrap();
host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
await stopped;

static string FreeAddress()
{
    using var listener = new TcpListener(IPAddress.Loopback, 0);
    listener.Start();
    return listener.LocalEndpoint.ToString()!;
}
