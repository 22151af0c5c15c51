using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>An ordinary customer.</summary>
/// <remarks>The customer grains share no generic base class, because the runtime inspects handlers and must see an application's code.</remarks>
public sealed class CustomerGrain(IPrices prices) : Grain<CustomerState>, ICustomer
{
    public Task Fill(int number)
    {
        State.Fill(number);
        return Task.CompletedTask;
    }

    public async Task<long> AddPurchase(Order order)
    {
        var price = await prices.GetAsync(order.Sku);
        return State.Add(order, price);
    }

    public Task<long> CountPurchases() => Task.FromResult(State.PurchaseCount);

    public Task<long> ReadPurchaseCount() => Task.FromResult(State.PurchaseCount);

    public Task<CustomerState> GetProfile() => Task.FromResult(State);

    public async Task<string> Checkout(Basket basket)
    {
        var counts = await Task.WhenAll(basket.Sellers.Select(identity => Grains.Customer(identity).ReadPurchaseCount()));
        var seller = basket.ChooseSeller(counts);
        await Grains.Customer(seller).AddPurchase(basket.Order);
        await AddPurchase(basket.Order);
        return seller;
    }
}

/// <summary>The code of <see cref="CustomerGrain"/> with a state of mutable classes.</summary>
public sealed class MutableCustomerGrain(IPrices prices) : Grain<MutableCustomerState>, IMutableCustomer
{
    public Task Fill(int number)
    {
        State.Fill(number);
        return Task.CompletedTask;
    }

    public async Task<long> AddPurchase(Order order)
    {
        var price = await prices.GetAsync(order.Sku);
        return State.Add(order, price);
    }

    public Task<long> CountPurchases() => Task.FromResult(State.PurchaseCount);

    public Task<long> ReadPurchaseCount() => Task.FromResult(State.PurchaseCount);

    public Task<MutableCustomerState> GetProfile() => Task.FromResult(State);

    public async Task<string> Checkout(Basket basket)
    {
        var counts = await Task.WhenAll(basket.Sellers.Select(identity => Grains.MutableCustomer(identity).ReadPurchaseCount()));
        var seller = basket.ChooseSeller(counts);
        await Grains.MutableCustomer(seller).AddPurchase(basket.Order);
        await AddPurchase(basket.Order);
        return seller;
    }
}

/// <summary>The code of <see cref="CustomerGrain"/> with a state that has unusual members.</summary>
public sealed class UnusualCustomerGrain(IPrices prices) : Grain<UnusualCustomerState>, IUnusualCustomer
{
    public Task Fill(int number)
    {
        State.Fill(number);
        return Task.CompletedTask;
    }

    public async Task<long> AddPurchase(Order order)
    {
        var price = await prices.GetAsync(order.Sku);
        return State.Add(order, price);
    }

    public Task<long> CountPurchases() => Task.FromResult(State.Data.PurchaseCount);

    public Task<long> ReadPurchaseCount() => Task.FromResult(State.Data.PurchaseCount);

    public Task<UnusualCustomerState> GetProfile() => Task.FromResult(State);

    public async Task<string> Checkout(Basket basket)
    {
        var counts = await Task.WhenAll(basket.Sellers.Select(identity => Grains.UnusualCustomer(identity).ReadPurchaseCount()));
        var seller = basket.ChooseSeller(counts);
        await Grains.UnusualCustomer(seller).AddPurchase(basket.Order);
        await AddPurchase(basket.Order);
        return seller;
    }
}
