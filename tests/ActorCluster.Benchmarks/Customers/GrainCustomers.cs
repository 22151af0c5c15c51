namespace ActorCluster.Benchmarks.Customers;

/// <summary>Calls the customer grains of a system, from its client or from inside a server.</summary>
abstract class GrainCustomers : ICustomerCalls
{
    public abstract Task FillAsync(int customer);

    public abstract Task<long> AddPurchaseAsync(int customer, Order order);

    public abstract Task<long> CountPurchasesAsync(int customer);

    public abstract Task<string> CheckoutAsync(int customer, Basket basket);

    public abstract ValueTask<ICustomerState> GetProfileAsync(int customer);

    public async Task<long> ReadProfileAsync(int customer) => (await GetProfileAsync(customer)).PurchaseCount;

    protected static ICustomerState Checked(int customer, ICustomerState profile) => profile.IsProfileOf(customer)
        ? profile
        : throw new InvalidOperationException($"The profile of customer {customer} is incomplete or belongs to another customer.");
}
