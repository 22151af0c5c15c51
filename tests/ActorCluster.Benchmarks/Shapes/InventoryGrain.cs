using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>The methods of <see cref="ICatalog"/>, on a durable dictionary instead of the grain's state.</summary>
public interface IInventory : IGrain
{
    Task Fill(int first, int count);

    Task<int> Restock(string sku);

    [ReadOnly]
    Task<Product> Find(string sku);

    [ReadOnly]
    Task<long> Stock(int first, int count);
}

public sealed class InventoryState;

public sealed class InventoryGrain : Grain<InventoryState>, IInventory
{
    DurableDictionary<string, Product> Products => GetDictionary<string, Product>("products");

    public Task Fill(int first, int count)
    {
        Products.Fill(first, count);
        return Task.CompletedTask;
    }

    public Task<int> Restock(string sku) => Task.FromResult(Products.Restock(sku));

    public new Task<Product> Find(string sku) => Task.FromResult(Products[sku]);

    public Task<long> Stock(int first, int count) => Task.FromResult(Products.Stock(first, count));
}
