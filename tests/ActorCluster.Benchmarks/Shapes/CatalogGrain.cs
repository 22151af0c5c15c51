using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>A dictionary of products in the grain's state: the large grain.</summary>
public interface ICatalog : IGrain
{
    Task Fill(int first, int count);

    Task<int> Restock(string sku);

    [ReadOnly]
    Task<Product> Find(string sku);

    [ReadOnly]
    Task<Product?> FindOrDefault(string sku);

    [ReadOnly]
    Task<long> Stock(int first, int count);
}

public sealed class CatalogGrain : Grain<CatalogState>, ICatalog
{
    public Task Fill(int first, int count)
    {
        State.Products.Fill(first, count);
        return Task.CompletedTask;
    }

    public Task<int> Restock(string sku) => Task.FromResult(State.Products.Restock(sku));

    public new Task<Product> Find(string sku) => Task.FromResult(State.Products[sku]);

    public Task<Product?> FindOrDefault(string sku) => Task.FromResult(State.Products.GetValueOrDefault(sku));

    public Task<long> Stock(int first, int count) => Task.FromResult(State.Products.Stock(first, count));
}
