using Microsoft.AspNetCore.SignalR;

namespace Market.Workflows;

public static class Channels
{
    public static readonly KeyedTopic Orders = new("orders") { Shards = 4 };
}

public sealed class MarketHub : Hub
{
    public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);
}
