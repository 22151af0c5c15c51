namespace Market.Events;

public abstract record OrderEvent(string Order);

public sealed record OrderPlaced(string Order, decimal Total) : OrderEvent(Order);

[WireName("OrderCancelled")]
public sealed record OrderCanceled(string Order) : OrderEvent(Order);

public sealed record LargeOrder(string Order);
