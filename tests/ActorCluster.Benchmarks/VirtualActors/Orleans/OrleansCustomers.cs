using ActorCluster.Benchmarks.Customers;
using Orleans;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>Calls the customer grains of Orleans.</summary>
sealed class OrleansCustomers(IGrainFactory grains, StateStyle style) : GrainCustomers
{
    public override Task FillAsync(int customer) => Reference(customer).Fill(customer);

    public override Task<long> AddPurchaseAsync(int customer, Order order) => Reference(customer).AddPurchase(order);

    public override Task<long> CountPurchasesAsync(int customer) => Reference(customer).CountPurchases();

    public override Task<string> CheckoutAsync(int customer, Basket basket) => ((IOrleansShopper)Reference(customer)).Checkout(basket);

    public override async ValueTask<ICustomerState> GetProfileAsync(int customer)
    {
        var identity = CustomerData.IdentityOf(customer);
        if (style == StateStyle.Unusual) return Checked(customer, await grains.GetGrain<IOrleansUnusualCustomer>(identity).GetProfile());
        return style == StateStyle.Records
            ? Checked(customer, await grains.GetGrain<IOrleansCustomer>(identity).GetProfile())
            : Checked(customer, await grains.GetGrain<IOrleansMutableCustomer>(identity).GetProfile());
    }

    IOrleansBuyer Reference(int customer)
    {
        var identity = CustomerData.IdentityOf(customer);
        return (customer, style) switch
        {
            (CustomerData.Filtered, not StateStyle.Classes) => grains.GetGrain<IOrleansFilteredCustomer>(identity),
            (CustomerData.Filtered, _) => grains.GetGrain<IOrleansFilteredMutableCustomer>(identity),
            (CustomerData.Hot, not StateStyle.Classes) => grains.GetGrain<IOrleansHotCustomer>(identity),
            (CustomerData.Hot, _) => grains.GetGrain<IOrleansHotMutableCustomer>(identity),
            (_, StateStyle.Unusual) => grains.GetGrain<IOrleansUnusualCustomer>(identity),
            (_, StateStyle.Records) => grains.GetGrain<IOrleansCustomer>(identity),
            _ => grains.GetGrain<IOrleansMutableCustomer>(identity),
        };
    }
}
