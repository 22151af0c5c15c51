namespace Programs.Fields;

public interface IBasket : IGrain
{
    Task<int> Add(int product, int catalogSize);
}

public sealed class Product
{
    public required string Name { get; set; }
    public int Cents { get; set; }
}

public sealed class Catalog(IEnumerable<int> sizes)
{
    readonly Dictionary<int, Dictionary<int, Product>> _bySize = sizes.ToDictionary(size => size, Load);

    public Dictionary<int, Product> Products(int size) => _bySize[size];

    static Dictionary<int, Product> Load(int size) =>
        Enumerable.Range(0, size).ToDictionary(i => i, i => new Product { Name = $"product{i}", Cents = i });
}

public sealed class BasketState
{
    public List<Product> Products { get; set; } = [];
}

/// <summary>The state has the catalog's type of element, so the field's type does not rule out a stored object.</summary>
public sealed class BasketGrain(Catalog catalog) : Grain<BasketState>, IBasket
{
    [NonSerialized] // Otherwise, each turn searches the catalog, and the node warns about that.
    Dictionary<int, Product>? _products;

    public Task<int> Add(int product, int catalogSize)
    {
        _products ??= catalog.Products(catalogSize);
        State.Products.Add(_products[product]);
        return Task.FromResult(State.Products.Sum(item => item.Cents));
    }
}

sealed class SharedCatalog : CorrectProgram
{
    public override void Configure(IServiceCollection services, bool isRestarted) =>
        services.AddSingleton(new Catalog(Run.Scales.Select(scale => 20_000 * scale)));

    public override async Task RunAsync(Run run)
    {
        for (var basket = 1; basket <= 20; basket++)
            Assert.Equal(run.IsRestarted ? 2 * basket : basket, await run.Grain<IBasket>($"-{basket}").Add(basket, 20_000 * run.Scale));
    }
}
