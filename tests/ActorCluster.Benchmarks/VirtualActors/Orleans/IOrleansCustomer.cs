using ActorCluster.Benchmarks.Customers;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>The Orleans version of <see cref="IBuyer"/>. The derived interfaces correspond likewise.</summary>
public interface IOrleansBuyer : global::Orleans.IGrainWithStringKey
{
    Task Fill(int number);

    Task<long> AddPurchase(Order order);

    Task<long> CountPurchases();
}

public interface IOrleansShopper : IOrleansBuyer
{
    [global::Orleans.Concurrency.ReadOnly]
    Task<long> ReadPurchaseCount();

    Task<string> Checkout(Basket basket);
}

public interface IOrleansCustomer : IOrleansShopper
{
    [global::Orleans.Concurrency.ReadOnly]
    Task<CustomerState> GetProfile();
}

public interface IOrleansHotCustomer : IOrleansBuyer;

public interface IOrleansFilteredCustomer : IOrleansBuyer;

public interface IOrleansMutableCustomer : IOrleansShopper
{
    [global::Orleans.Concurrency.ReadOnly]
    Task<MutableCustomerState> GetProfile();
}

public interface IOrleansHotMutableCustomer : IOrleansBuyer;

public interface IOrleansFilteredMutableCustomer : IOrleansBuyer;

public interface IOrleansUnusualCustomer : IOrleansShopper
{
    [global::Orleans.Concurrency.ReadOnly]
    Task<UnusualCustomerState> GetProfile();
}
