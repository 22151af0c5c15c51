using Market.Workflows;

namespace Market.Grains;

public sealed class SalesState
{
    public List<OrderEvent> Seen { get; } = [];
}

public sealed class SalesGrain : Grain<SalesState>, ISales
{
    public SalesGrain() => OnEvent<OrderEvent>(order =>
    {
        State.Seen.Add(order);
        if (order is OrderPlaced { Total: > 1000 }) Publish($"{Identity}/large", new LargeOrder(order.Order));
    });

    public Task Watch(string topic) => Grains.SubscribeAsync(topic, Kind, Identity);

    public Task<OrderEvent[]> Seen() => Task.FromResult(State.Seen.ToArray());
}

public sealed class CustomerSalesGrain : Grain<SalesState>, ICustomerSales
{
    public CustomerSalesGrain() => OnEvents<OrderEvent>(Channels.Orders, events => State.Seen.AddRange(events.Select(e => e.Value)));

    public Task<OrderEvent[]> Seen() => Task.FromResult(State.Seen.ToArray());
}
