using System.Text.Json.Serialization;
using ActorCluster;

namespace ShoppingCart;

/// <summary>One product and its stock. The identity is the product's ID.</summary>
[Grain("product")]
public interface IProductGrain : IGrainWithStringKey
{
    /// <summary>Takes items from the stock, and returns the product with the remaining quantity. Takes nothing if too few are left.</summary>
    Task<(bool IsAvailable, ProductDetails? ProductDetails)> TryTakeProductAsync(int quantity);

    Task ReturnProductAsync(int quantity);

    [ReadOnly]
    Task<int> GetProductAvailabilityAsync();

    Task CreateOrUpdateProductAsync(ProductDetails productDetails);

    [ReadOnly]
    Task<ProductDetails> GetProductDetailsAsync();
}

/// <summary>The products of one category. The identity is the category's name.</summary>
[Grain("inventory")]
public interface IInventoryGrain : IGrainWithStringKey
{
    [ReadOnly]
    IAsyncEnumerable<ProductDetails> GetAllProductsAsync();

    Task AddOrUpdateProductAsync(ProductDetails productDetails);

    Task RemoveProductAsync(string productId);
}

/// <summary>The cart of one user. The identity is the user's ID.</summary>
[Grain("cart")]
public interface IShoppingCartGrain : IGrainWithStringKey
{
    /// <summary>Sets the quantity of a product in the cart. Returns false, and changes nothing, if the stock is too low.</summary>
    [Transaction]
    Task<bool> AddOrUpdateItemAsync(int quantity, ProductDetails product);

    Task RemoveItemAsync(ProductDetails product);

    [ReadOnly]
    Task<HashSet<CartItem>> GetAllItemsAsync();

    /// <summary>Returns the number of different products in the cart.</summary>
    [ReadOnly]
    Task<int> GetTotalItemsInCartAsync();

    Task EmptyCartAsync();
}

public enum ProductCategory { Other, Books, Games, Hardware, Music }

public sealed record ProductDetails
{
    public string Id { get; set; } = "";

    public string Name { get; set; } = "";

    public string Description { get; set; } = "";

    public ProductCategory Category { get; set; }

    public int Quantity { get; set; }

    public decimal UnitPrice { get; set; }

    public string DetailsUrl { get; set; } = "";

    public string ImageUrl { get; set; } = "";

    [JsonIgnore]
    public decimal TotalPrice => UnitPrice * Quantity;
}

public sealed record CartItem(string UserId, int Quantity, ProductDetails Product)
{
    [JsonIgnore]
    public decimal TotalPrice => Product.UnitPrice * Quantity;
}
