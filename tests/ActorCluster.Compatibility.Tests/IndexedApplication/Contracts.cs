using ActorCluster;

namespace IndexedApplication;

public interface IOrder : IGrain
{
    Task Set(OrderState order);

    Task Remove();

    [ReadOnly]
    Task<OrderState> Get();
}

public enum OrderStatus
{
    Missing,
    Open,
    Closed,
}

public sealed record OrderState
{
    public OrderStatus Status { get; init; }

    public DateTimeOffset Due { get; init; }
}
