using ActorCluster.Workflows;
using Market.Workflows;

namespace Market.Checks;

/// <summary>Checks events and signals whose base types are in another assembly: docs/guides/push.md#event-types.</summary>
sealed class DerivedEvents : Check
{
    public override int Runs => 6;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var shipped = new OrderShipped("a", new Address("Oslo"));
        await Grains.Sales(id).Watch(id);
        await Grains.PublishAsync(id, shipped, ct);
        await Grains.PublishAsync(Channels.Orders, id, shipped, ct);
        Assert.Equal(shipped, (await Grains.ReadTopicAsync<OrderEvent>(id, from: 1, ct).FirstAsync(ct)).Value);
        Assert.Equal(shipped, (await Grains.ReadTopicAsync<OrderEvent>(Channels.Orders, key: id, from: 1, ct).FirstAsync(ct)).Value);
        await Eventually(async () => Assert.Equal(shipped, Assert.Single(await Grains.Sales(id).Seen())));
        await Eventually(async () => Assert.Equal(shipped, Assert.Single(await Grains.CustomerSales(id).Seen())));

        var run = Grains.Workflow<Checkout>(id);
        await run.StartAsync(new Purchase(id, 0), ct);
        await run.SignalAsync(new Countersigned("bob"), ct);
        Assert.Equal("Countersigned by bob", await run.GetResultAsync(ct));
    }
}
