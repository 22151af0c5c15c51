using System.Threading.Channels;
using Market.Workflows;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Market.Checks;

/// <summary>Checks that a server and a grain reach a connection of each of the four servers: docs/guides/signalr.md.</summary>
sealed class SignalR : Check
{
    public override int Runs => 3;

    public override Task RunAsync(string id, CancellationToken ct) => Task.WhenAll(Nodes.Append(Caller.Client).Select(async server =>
    {
        var (group, received) = ($"{id}/{server}", Channel.CreateUnbounded<Address>());
        await using var connection = new HubConnectionBuilder().WithUrl($"{Caller.Setting($"Web:{server}")}/hub").Build();
        connection.On("shipped", (Address address) => received.Writer.WriteAsync(address, ct).AsTask());
        await connection.StartAsync(ct);
        await connection.InvokeAsync("Join", group, ct);

        await Caller.Services.GetRequiredService<IHubContext<MarketHub>>().Clients.Group(group).SendAsync("shipped", new Address("Oslo"), ct);
        await Grains.Parcel(group).Ship(group, new Address("Rome"));
        Assert.Equal([new("Oslo"), new("Rome")], await received.Reader.ReadAllAsync(ct).Take(2).ToListAsync(ct));
    }));
}
