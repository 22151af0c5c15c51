using System.Diagnostics;
using ActorCluster;

namespace ShoppingCart.Demo;

/// <summary>The catalog with its initial stock, and the final comparison with what the grains hold.</summary>
sealed class Store(IGrainCaller grains)
{
    /// <summary>The stock of every second product. The shoppers cannot exhaust it.</summary>
    public const int Plenty = 10_000;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    static readonly ProductCategory[] Categories = Enum.GetValues<ProductCategory>();

    public IReadOnlyList<ProductDetails> Products { get; } =
    [
        .. Enumerable.Range(1, 20).Select(number => new ProductDetails
        {
            Id = $"product-{number}",
            Name = $"Product {number}",
            Description = "An example product.",
            Category = Categories[number % Categories.Length],
            Quantity = number % 2 == 0 ? Plenty : 12,
            UnitPrice = number + 0.99m,
            DetailsUrl = $"/products/{number}",
            ImageUrl = $"/images/{number}.png",
        }),
    ];

    public Task OpenAsync() => Task.WhenAll(Products.Select(async product =>
    {
        // Each product starts in one category and moves to its own, so the audit also checks removal from an inventory.
        var grain = grains.ProductGrain(product.Id);
        await grain.CreateOrUpdateProductAsync(product with { Category = ProductCategory.Books });
        await grain.CreateOrUpdateProductAsync(product with { Quantity = product.Quantity + 1 });
        WrongResultException.ThrowUnless(await grain.TryTakeProductAsync(1) == (true, product), $"Taking one {product.Id} returned a wrong result.");
        WrongResultException.ThrowUnless(await grain.TryTakeProductAsync(product.Quantity + 1) == (false, null), $"{product.Id} was oversold.");
    }));

    /// <summary>Waits until returned items and inventory updates, which travel as sends, have arrived, and then requires exact numbers.</summary>
    public async Task AuditAsync(Func<string, int> quantityInCarts, CancellationToken ct)
    {
        var expected = Products.Select(product => product with { Quantity = product.Quantity - quantityInCarts(product.Id) }).ToList();
        var clock = Stopwatch.StartNew();
        while (await FindDifferenceAsync(expected) is { } difference)
        {
            WrongResultException.ThrowUnless(clock.Elapsed < Timeout, difference);
            await Task.Delay(100, ct);
        }
    }

    async Task<string?> FindDifferenceAsync(List<ProductDetails> expected)
    {
        foreach (var product in expected)
        {
            var grain = grains.ProductGrain(product.Id);
            var (stock, details) = (await grain.GetProductAvailabilityAsync(), await grain.GetProductDetailsAsync());
            if (stock < 0 || stock != product.Quantity) return $"{product.Id} has {stock} in stock; expected {product.Quantity}.";
            if (details != product) return $"{product.Id} is {details}; expected {product}.";
        }

        foreach (var category in Categories)
        {
            var listed = await grains.InventoryGrain(category.ToString()).GetAllProductsAsync().ToHashSetAsync();
            if (!listed.SetEquals(expected.Where(product => product.Category == category))) return $"The inventory {category} lists wrong products.";
        }

        return null;
    }
}
