namespace Market.Checks;

/// <summary>Checks subscribers and readers of a topic: docs/guides/push.md#topics.</summary>
sealed class Topics : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var (first, second) = (Grains.Sales($"{id}/first"), Grains.Sales($"{id}/second"));
        await Grains.SubscribeAsync(id, first, ct);
        await second.Watch(id);
        OrderEvent[] events = [new OrderPlaced("a", 5), new OrderCanceled("a"), new OrderPlaced("b", 1200)];
        foreach (var published in events) await Grains.PublishAsync(id, published, ct);

        Assert.Equal(events, await Grains.ReadTopicAsync<OrderEvent>(id, from: 1, ct).Take(3).Select(e => e.Value).ToArrayAsync(ct));
        Assert.Equal(new LargeOrder("b"), (await Grains.ReadTopicAsync<LargeOrder>($"{id}/first/large", from: 1, ct).FirstAsync(ct)).Value);
        Assert.Equal(events, await first.Seen());
        await Eventually(async () => Assert.Equal(events, await second.Seen()));

        await Grains.UnsubscribeAsync(id, first, ct);
        await Grains.PublishAsync(id, events[0], ct);
        await Eventually(async () => Assert.Equal(events.Append(events[0]), await second.Seen()));
        Assert.Equal(events, await first.Seen());
    }
}
