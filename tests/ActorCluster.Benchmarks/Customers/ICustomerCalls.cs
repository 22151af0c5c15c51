namespace ActorCluster.Benchmarks.Customers;

/// <summary>The measured operations. Each returns the customer's number of purchases, unless it says otherwise.</summary>
interface ICustomerCalls
{
    Task<long> AddPurchaseAsync(int customer, Order order);

    Task<long> CountPurchasesAsync(int customer);

    Task<long> ReadProfileAsync(int customer);

    /// <summary>Checks out, and returns the identity of the seller that recorded the purchase too.</summary>
    Task<string> CheckoutAsync(int customer, Basket basket);
}
