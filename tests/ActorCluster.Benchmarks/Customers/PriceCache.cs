using System.Collections.Concurrent;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>The service that write handlers await.</summary>
public interface IPrices
{
    Task<decimal> GetAsync(string sku);
}

/// <summary>Returns prices from memory, so an await of it completes synchronously.</summary>
sealed class PriceCache : IPrices
{
    public const decimal ListPrice = 19.99m;

    readonly ConcurrentDictionary<string, Task<decimal>> _prices = new();

    public Task<decimal> GetAsync(string sku) => _prices.GetOrAdd(sku, _ => Task.FromResult(ListPrice));
}
