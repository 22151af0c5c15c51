namespace Market.Grains;

public sealed class OrderGrain : Grain<OrderState>, IOrder
{
    public Task Save(OrderState order) => Task.FromResult(State = order);
}
