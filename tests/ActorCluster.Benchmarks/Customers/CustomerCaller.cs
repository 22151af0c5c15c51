namespace ActorCluster.Benchmarks.Customers;

/// <summary>Performs one caller's operations, and checks that each reply includes the purchases that were acknowledged before the call.</summary>
/// <param name="system">The system's name in errors.</param>
/// <param name="calls">The connection to the system.</param>
/// <param name="acknowledged">The number of acknowledged purchases of each customer, which all callers share.</param>
sealed class CustomerCaller(string system, ICustomerCalls calls, long[] acknowledged)
{
    public Task MixAsync() => MixAsync(CustomerData.NextSkewed());

    public Task MixLongTailAsync() => MixAsync(Random.Shared.Next(CustomerData.Grains, acknowledged.Length));

    public async Task AddPurchaseAsync(int customer)
    {
        var before = Volatile.Read(ref acknowledged[customer]);
        ExpectAtLeast(customer, before + 1, await calls.AddPurchaseAsync(customer, CustomerData.CreateOrder()));
        Interlocked.Increment(ref acknowledged[customer]);
    }

    public async Task ReadProfileAsync(int customer)
    {
        var before = Volatile.Read(ref acknowledged[customer]);
        ExpectAtLeast(customer, before, await calls.ReadProfileAsync(customer));
    }

    public async Task CountPurchasesAsync(int customer)
    {
        var before = Volatile.Read(ref acknowledged[customer]);
        ExpectAtLeast(customer, before, await calls.CountPurchasesAsync(customer));
    }

    public async Task CheckoutAsync()
    {
        var buyer = Random.Shared.Next(CustomerData.Buyers);
        var seller = await calls.CheckoutAsync(buyer, CustomerData.CreateBasket());
        Interlocked.Increment(ref acknowledged[buyer]);
        Interlocked.Increment(ref acknowledged[CustomerData.NumberOf(seller)]);
    }

    Task MixAsync(int customer) => Random.Shared.Next(10) == 0 ? AddPurchaseAsync(customer) : ReadProfileAsync(customer);

    void ExpectAtLeast(int customer, long expected, long actual)
    {
        if (actual < expected)
            throw new InvalidOperationException($"{system}: customer {customer} reported {actual} purchases; expected at least {expected}.");
    }
}
