using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>A customer that all callers share, with an asynchronous handler.</summary>
public sealed class HotCustomerGrain(IPrices prices) : Grain<CustomerState>, IHotCustomer
{
    public Task Fill(int number)
    {
        State.Fill(number);
        return Task.CompletedTask;
    }

    [GroupCommit]
    public async Task<long> AddPurchase(Order order)
    {
        var price = await prices.GetAsync(order.Sku);
        return State.Add(order, price);
    }

    public Task<long> CountPurchases() => Task.FromResult(State.PurchaseCount);
}

/// <summary>The code of <see cref="HotCustomerGrain"/> with a state of mutable classes.</summary>
public sealed class HotMutableCustomerGrain(IPrices prices) : Grain<MutableCustomerState>, IHotMutableCustomer
{
    public Task Fill(int number)
    {
        State.Fill(number);
        return Task.CompletedTask;
    }

    [GroupCommit]
    public async Task<long> AddPurchase(Order order)
    {
        var price = await prices.GetAsync(order.Sku);
        return State.Add(order, price);
    }

    public Task<long> CountPurchases() => Task.FromResult(State.PurchaseCount);
}
