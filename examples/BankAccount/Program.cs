using System.Net;
using System.Net.Sockets;
using ActorCluster;
using ActorCluster.Protocol;
using BankAccount;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var address = FreeAddress();
var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Critical);
builder.Services
    .AddActorCluster(node =>
    {
        (node.Name, node.Listen, node.Seeds, node.Expect) = ("bank", address, [address], 1);
        node.DataDirectory = args.FirstOrDefault() ?? ActorClusterOptions.InMemory;
        node.RequestTimeout = TimeSpan.FromSeconds(30);
    })
    .AddGrain<AccountGrain>()
    .AddGrain<AtmGrain>(options: new() { Workers = 64 });
using var host = builder.Build();
await host.StartAsync();

var grains = host.Services.GetRequiredService<IGrainCaller>();
string[] names = ["Ann", "Bo", "Chen", "Dara", "Emil", "Fay"];
foreach (var amount in Enumerable.Repeat(100, 20).Append(10_000))
{
    Random.Shared.Shuffle(names);
    var (from, to) = (grains.GetGrain<IAccountGrain>(names[0]), grains.GetGrain<IAccountGrain>(names[1]));
    try
    {
        await grains.GetGrain<IAtmGrain>(0).Transfer(from, to, amount);
        Console.WriteLine($"{names[0]} paid {amount} to {names[1]}. They now have {await from.GetBalance()} and {await to.GetBalance()}.");
    }
    catch (RequestFailedException e)
    {
        Console.WriteLine($"The transfer failed: {e.GetBaseException().Message}");
    }
}

var balances = await grains.RunTransactionAsync(() => Task.WhenAll(names.Select(name => grains.GetGrain<IAccountGrain>(name).GetBalance())));
Console.WriteLine($"The accounts hold {balances.Sum()} credits.");
await host.StopAsync();

static string FreeAddress()
{
    using var listener = new TcpListener(IPAddress.Loopback, 0);
    listener.Start();
    return listener.LocalEndpoint.ToString()!;
}
