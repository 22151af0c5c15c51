namespace Market.Grains;

[Grain("dealer")]
public sealed class DealerGrain : InMemoryGrain, IDealer
{
    Task<int> IRetail.Price() => Task.FromResult(1);

    Task<int> IWholesale.Price() => Task.FromResult(2);

    Task<int> IDealer.Price() => Task.FromResult(3);
}
