namespace ActorCluster.Benchmarks.Customers;

/// <summary>The methods that ordinary and hot customers share.</summary>
public interface IBuyer : IGrain
{
    Task Fill(int number);

    Task<long> AddPurchase(Order order);

    /// <summary>Returns the number of purchases. It deliberately is not marked as read-only.</summary>
    Task<long> CountPurchases();
}

/// <summary>The methods of an ordinary customer that do not depend on the type of its state.</summary>
public interface IShopper : IBuyer
{
    [ReadOnly]
    Task<long> ReadPurchaseCount();

    /// <summary>Reads the sellers in parallel, adds the purchase to one of them and to this customer, and returns that seller.</summary>
    Task<string> Checkout(Basket basket);
}

public interface ICustomer : IShopper
{
    [ReadOnly]
    Task<CustomerState> GetProfile();
}

public interface IHotCustomer : IBuyer;

public interface IFilteredCustomer : IBuyer;

public interface IMutableCustomer : IShopper
{
    [ReadOnly]
    Task<MutableCustomerState> GetProfile();
}

public interface IHotMutableCustomer : IBuyer;

public interface IFilteredMutableCustomer : IBuyer;

public interface IUnusualCustomer : IShopper
{
    [ReadOnly]
    Task<UnusualCustomerState> GetProfile();
}
