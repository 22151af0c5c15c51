using ActorCluster.SignalR;
using Market.Workflows;
using Microsoft.AspNetCore.SignalR;

namespace Market.Grains;

public sealed class ParcelGrain(GrainHubContext<MarketHub> hub) : Grain<Tally>, IParcel
{
    public Task Ship(string group, Address address)
    {
        Send(to => hub.Clients(to).Group(group).SendAsync("shipped", address));
        return Task.CompletedTask;
    }
}
