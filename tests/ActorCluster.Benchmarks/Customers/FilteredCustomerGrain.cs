using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>A customer that all callers share, with a synchronous handler behind <see cref="EmptyFilter"/>.</summary>
public sealed class FilteredCustomerGrain : Grain<CustomerState>, IFilteredCustomer
{
    public Task Fill(int number)
    {
        State.Fill(number);
        return Task.CompletedTask;
    }

    public Task<long> AddPurchase(Order order) => Task.FromResult(State.Add(order, PriceCache.ListPrice));

    public Task<long> CountPurchases() => Task.FromResult(State.PurchaseCount);
}

/// <summary>The code of <see cref="FilteredCustomerGrain"/> with a state of mutable classes.</summary>
public sealed class FilteredMutableCustomerGrain : Grain<MutableCustomerState>, IFilteredMutableCustomer
{
    public Task Fill(int number)
    {
        State.Fill(number);
        return Task.CompletedTask;
    }

    public Task<long> AddPurchase(Order order) => Task.FromResult(State.Add(order, PriceCache.ListPrice));

    public Task<long> CountPurchases() => Task.FromResult(State.PurchaseCount);
}

/// <summary>Awaits the handlers of the filtered customers, and does nothing else.</summary>
sealed class EmptyFilter : IIncomingGrainFilter
{
    public bool Covers(string kind) => kind.StartsWith("filtered", StringComparison.Ordinal);

    public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => await next();
}
