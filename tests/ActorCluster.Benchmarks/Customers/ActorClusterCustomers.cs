using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Calls the customer grains of ActorCluster.</summary>
sealed class ActorClusterCustomers(IGrainCaller grains, StateStyle style) : GrainCustomers
{
    public static void AddGrains(IServiceCollection services, GrainKindOptions? options) => services
        .AddSingleton<IIncomingGrainFilter, EmptyFilter>()
        .AddGrain<CustomerGrain>(options: options)
        .AddGrain<MutableCustomerGrain>()
        .AddGrain<UnusualCustomerGrain>()
        .AddGrain<HotCustomerGrain>(options: options)
        .AddGrain<HotMutableCustomerGrain>()
        .AddGrain<FilteredCustomerGrain>()
        .AddGrain<FilteredMutableCustomerGrain>();

    public override Task FillAsync(int customer) => Reference(customer).Fill(customer);

    public override Task<long> AddPurchaseAsync(int customer, Order order) => Reference(customer).AddPurchase(order);

    public override Task<long> CountPurchasesAsync(int customer) => Reference(customer).CountPurchases();

    public override Task<string> CheckoutAsync(int customer, Basket basket) => ((IShopper)Reference(customer)).Checkout(basket);

    public override async ValueTask<ICustomerState> GetProfileAsync(int customer)
    {
        var identity = CustomerData.IdentityOf(customer);
        if (style == StateStyle.Unusual) return Checked(customer, await grains.UnusualCustomer(identity).GetProfile());
        return style == StateStyle.Records
            ? Checked(customer, await grains.Customer(identity).GetProfile())
            : Checked(customer, await grains.MutableCustomer(identity).GetProfile());
    }

    IBuyer Reference(int customer)
    {
        var identity = CustomerData.IdentityOf(customer);
        return (customer, style) switch
        {
            (CustomerData.Filtered, not StateStyle.Classes) => grains.FilteredCustomer(identity),
            (CustomerData.Filtered, _) => grains.FilteredMutableCustomer(identity),
            (CustomerData.Hot, not StateStyle.Classes) => grains.HotCustomer(identity),
            (CustomerData.Hot, _) => grains.HotMutableCustomer(identity),
            (_, StateStyle.Unusual) => grains.UnusualCustomer(identity),
            (_, StateStyle.Records) => grains.Customer(identity),
            _ => grains.MutableCustomer(identity),
        };
    }
}
