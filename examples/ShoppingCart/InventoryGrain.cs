using ActorCluster.Grains;

namespace ShoppingCart;

/// <summary>Stores only product IDs. Each activation loads the details from the product grains and caches them.</summary>
public sealed class InventoryGrain : Grain<HashSet<string>>, IInventoryGrain
{
    readonly Dictionary<string, ProductDetails> _details = [];

    public IAsyncEnumerable<ProductDetails> GetAllProductsAsync() => _details.Values.ToList().ToAsyncEnumerable();

    public Task AddOrUpdateProductAsync(ProductDetails productDetails)
    {
        _details[productDetails.Id] = productDetails;
        State.Add(productDetails.Id);
        return Task.CompletedTask;
    }

    public Task RemoveProductAsync(string productId)
    {
        _details.Remove(productId);
        State.Remove(productId);
        return Task.CompletedTask;
    }

    protected override async Task OnActivateAsync(CancellationToken ct)
    {
        foreach (var batch in State.Chunk(32))
        {
            var products = await Task.WhenAll(batch.Select(id => Grains.ProductGrain(id).GetProductDetailsAsync()));
            foreach (var (id, product) in batch.Zip(products)) _details[id] = product;
        }
    }
}
