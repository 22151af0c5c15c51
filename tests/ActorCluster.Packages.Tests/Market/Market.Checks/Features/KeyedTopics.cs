using Market.Workflows;

namespace Market.Checks;

/// <summary>Checks a keyed topic and the offset of a source: docs/guides/push.md#keyed-topics.</summary>
sealed class KeyedTopics : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        OrderEvent[] events = [new OrderPlaced("a", 5), new OrderCanceled("a"), new OrderPlaced("b", 7), new OrderCanceled("b")];
        await Grains.PublishAsync(Channels.Orders, id, events[0], ct);
        await Grains.PublishAsync(Channels.Orders, [new KeyedEvent(id, events[1]), new KeyedEvent(id, events[2])], ct);
        var source = await TopicSource.OpenAsync(Grains, Channels.Orders, id, "first", ct);
        await source.PublishAsync([(7, new KeyedEvent(id, events[3]))], ct);
        Assert.Equal(8UL, (await TopicSource.OpenAsync(Grains, Channels.Orders, id, "first", ct)).NextOffset);

        var read = Grains.ReadTopicAsync<OrderEvent>(Channels.Orders, key: id, from: 1, ct);
        Assert.Equal(events, await read.Take(events.Length).Select(e => e.Value).ToArrayAsync(ct));
        await Eventually(async () => Assert.Equal(events, await Grains.CustomerSales(id).Seen()));
    }
}
