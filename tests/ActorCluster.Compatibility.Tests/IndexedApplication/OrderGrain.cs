using ActorCluster;
using ActorCluster.Grains;

namespace IndexedApplication;

public class OrderGrain : Grain<OrderState>, IOrder
{
    public Task Set(OrderState order)
    {
        State = order;
        return Task.CompletedTask;
    }

    public Task Remove()
    {
        DeleteState();
        return Task.CompletedTask;
    }

    public Task<OrderState> Get() => Task.FromResult(State);
}

[GrainIndex(nameof(OrderState.Status), nameof(OrderState.Due))]
public sealed class IndexedOrderGrain : OrderGrain;
