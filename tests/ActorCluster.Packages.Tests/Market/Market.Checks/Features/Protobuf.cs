using ActorCluster.Client;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;

namespace Market.Checks;

/// <summary>Checks .proto services and message handlers: docs/guides/interfaces.md, docs/guides/grains.md#message-handlers.</summary>
sealed class Protobuf : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        await Grains.Basket(id).AddAsync(new AddItem { Sku = "book", Count = 2 }, ct);
        Assert.Equal(new BasketTotal { Count = 5 }, await Grains.Basket(id).AddAsync(new AddItem { Sku = "pen", Count = 3 }, ct));

        Assert.Equal(new StockLevel { Count = 4 }, await CallAsync(new Restock { Count = 4 }));
        Assert.Equal(new StockLevel { Count = 9 }, await CallAsync(new Restock { Count = 5 }));
        Assert.Equal(new StockLevel { Count = 9, Events = 2 }, await CallAsync(new GetStock()));

        Task<StockLevel> CallAsync(IMessage message) => Caller.Name == Caller.Client
            ? Caller.Services.GetRequiredService<ActorClusterClient>().Grains.CallAsync<StockLevel>("stock", id, message, ct)
            : Caller.Services.GetRequiredService<ClusterNode>().Grains.CallAsync<StockLevel>("stock", id, message, ct);
    }
}
