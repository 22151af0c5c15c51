using ActorCluster.Benchmarks.Customers;
using Orleans;
using Orleans.Runtime;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>The Orleans version of <see cref="HotCustomerGrain"/>. It writes its state before it replies.</summary>
public abstract class OrleansBuyerGrain<TState>(IPersistentState<TState> state, IPrices prices) : Grain, IOrleansBuyer
    where TState : ICustomerState
{
    protected TState State => state.State;

    public Task Fill(int number)
    {
        State.Fill(number);
        return state.WriteStateAsync();
    }

    public virtual async Task<long> AddPurchase(Order order) => await StoreAsync(order, await prices.GetAsync(order.Sku));

    public Task<long> CountPurchases() => Task.FromResult(State.PurchaseCount);

    protected async Task<long> StoreAsync(Order order, decimal price)
    {
        var count = State.Add(order, price);
        await state.WriteStateAsync();
        return count;
    }
}

/// <summary>The Orleans version of <see cref="CustomerGrain"/>.</summary>
public abstract class OrleansShopperGrain<TState, TSeller>(IPersistentState<TState> state, IPrices prices)
    : OrleansBuyerGrain<TState>(state, prices), IOrleansShopper
    where TState : ICustomerState
    where TSeller : IOrleansShopper
{
    public Task<long> ReadPurchaseCount() => Task.FromResult(State.PurchaseCount);

    public Task<TState> GetProfile() => Task.FromResult(State);

    public async Task<string> Checkout(Basket basket)
    {
        var counts = await Task.WhenAll(basket.Sellers.Select(identity => GrainFactory.GetGrain<TSeller>(identity).ReadPurchaseCount()));
        var seller = basket.ChooseSeller(counts);
        await GrainFactory.GetGrain<TSeller>(seller).AddPurchase(basket.Order);
        await AddPurchase(basket.Order);
        return seller;
    }
}

/// <summary>The Orleans version of <see cref="FilteredCustomerGrain"/>. It is its own filter, because a silo's filter would slow every row.</summary>
public abstract class OrleansFilteredGrain<TState>(IPersistentState<TState> state, IPrices prices)
    : OrleansBuyerGrain<TState>(state, prices), IIncomingGrainCallFilter
    where TState : ICustomerState
{
    public override Task<long> AddPurchase(Order order) => StoreAsync(order, PriceCache.ListPrice);

    public async Task Invoke(IIncomingGrainCallContext context) => await context.Invoke();
}

public sealed class OrleansCustomerGrain([PersistentState("customer")] IPersistentState<CustomerState> state, IPrices prices)
    : OrleansShopperGrain<CustomerState, IOrleansCustomer>(state, prices), IOrleansCustomer;

public sealed class OrleansHotCustomerGrain([PersistentState("customer")] IPersistentState<CustomerState> state, IPrices prices)
    : OrleansBuyerGrain<CustomerState>(state, prices), IOrleansHotCustomer;

public sealed class OrleansFilteredCustomerGrain([PersistentState("customer")] IPersistentState<CustomerState> state, IPrices prices)
    : OrleansFilteredGrain<CustomerState>(state, prices), IOrleansFilteredCustomer;

public sealed class OrleansMutableCustomerGrain([PersistentState("customer")] IPersistentState<MutableCustomerState> state, IPrices prices)
    : OrleansShopperGrain<MutableCustomerState, IOrleansMutableCustomer>(state, prices), IOrleansMutableCustomer;

public sealed class OrleansHotMutableCustomerGrain([PersistentState("customer")] IPersistentState<MutableCustomerState> state, IPrices prices)
    : OrleansBuyerGrain<MutableCustomerState>(state, prices), IOrleansHotMutableCustomer;

public sealed class OrleansFilteredMutableCustomerGrain([PersistentState("customer")] IPersistentState<MutableCustomerState> state, IPrices prices)
    : OrleansFilteredGrain<MutableCustomerState>(state, prices), IOrleansFilteredMutableCustomer;

public sealed class OrleansUnusualCustomerGrain([PersistentState("customer")] IPersistentState<UnusualCustomerState> state, IPrices prices)
    : OrleansShopperGrain<UnusualCustomerState, IOrleansUnusualCustomer>(state, prices), IOrleansUnusualCustomer;
