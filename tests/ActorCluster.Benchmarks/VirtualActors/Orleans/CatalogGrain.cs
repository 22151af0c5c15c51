using ActorCluster.Benchmarks.Shapes;
using Orleans;
using Orleans.Runtime;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>The Orleans version of <see cref="ICatalog"/>.</summary>
public interface IOrleansCatalog : global::Orleans.IGrainWithStringKey
{
    Task Fill(int first, int count);

    Task<int> Restock(string sku);

    Task<Product> Find(string sku);

    Task<long> Stock(int first, int count);
}

/// <summary>Writes its state before it replies, as a replicated grain does.</summary>
public sealed class CatalogGrain([PersistentState("catalog")] IPersistentState<CatalogState> state) : Grain, IOrleansCatalog
{
    public Task Fill(int first, int count)
    {
        state.State.Products.Fill(first, count);
        return state.WriteStateAsync();
    }

    public async Task<int> Restock(string sku)
    {
        var quantity = state.State.Products.Restock(sku);
        await state.WriteStateAsync();
        return quantity;
    }

    public Task<Product> Find(string sku) => Task.FromResult(state.State.Products[sku]);

    public Task<long> Stock(int first, int count) => Task.FromResult(state.State.Products.Stock(first, count));
}
