using Microsoft.AspNetCore.SignalR;

namespace Market.Workflows;

public static class Channels
{
    public static readonly KeyedTopic Orders = new("orders") { Shards = 4 };

    /// <summary>A topic for each caller, because a rewind affects all keys. With one shard, a parked key could block the others.</summary>
    public static readonly IReadOnlyDictionary<string, KeyedTopic> Readings =
        new[] { "n1", "n2", "n3", "client" }.ToDictionary(caller => caller, caller => new KeyedTopic($"readings-{caller}") { Shards = 1 });
}

public sealed class MarketHub : Hub
{
    public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);
}
