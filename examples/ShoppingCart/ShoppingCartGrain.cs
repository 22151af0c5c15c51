using ActorCluster.Grains;

namespace ShoppingCart;

/// <summary>The state maps product IDs to the items in the cart.</summary>
public sealed class ShoppingCartGrain : Grain<Dictionary<string, CartItem>>, IShoppingCartGrain
{
    public async Task<bool> AddOrUpdateItemAsync(int quantity, ProductDetails product)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(quantity);
        if (State.TryGetValue(product.Id, out var item) && quantity <= item.Quantity)
        {
            if (quantity < item.Quantity) Return(product.Id, item.Quantity - quantity);
            State[product.Id] = item with { Quantity = quantity };
            return true;
        }

        var stock = Grains.ProductGrain(product.Id);
        if (await stock.TryTakeProductAsync(quantity - (item?.Quantity ?? 0)) is not (true, { } taken)) return false;
        State[product.Id] = new CartItem(Identity, quantity, taken);
        return true;
    }

    public Task RemoveItemAsync(ProductDetails product)
    {
        if (State.Remove(product.Id, out var item)) Return(product.Id, item.Quantity);
        return Task.CompletedTask;
    }

    public Task<HashSet<CartItem>> GetAllItemsAsync() => Task.FromResult<HashSet<CartItem>>([.. State.Values]);

    public Task<int> GetTotalItemsInCartAsync() => Task.FromResult(State.Count);

    public Task EmptyCartAsync()
    {
        foreach (var (id, item) in State) Return(id, item.Quantity);
        State.Clear();
        return Task.CompletedTask;
    }

    /// <summary>A send commits with the cart's state and is delivered exactly once, so it needs no transaction.</summary>
    void Return(string productId, int quantity) => Send(grains => grains.ProductGrain(productId).ReturnProductAsync(quantity));
}
