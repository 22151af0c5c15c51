using Programs.Fields;

namespace Programs.Features;

public interface ISales : IGrain
{
    Task<int> Sell(int product);
}

public sealed class SalesState
{
    public int Count { get; set; }
    public Product? Latest { get; set; }
}

public sealed class SalesGrain(Catalog catalog) : Grain<SalesState>, ISales
{
    readonly Dictionary<int, Product> _products = catalog.Products(20_000);

    public Task<int> Sell(int product)
    {
        State.Latest = _products[product];
        return Task.FromResult(++State.Count);
    }
}

sealed class HotKey : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var sales = run.Grain<ISales>();
        foreach (var n in run.CallNumbers)
        {
            var counts = await Task.WhenAll(run.Items.Select(sales.Sell));
            Assert.True(counts.Order().SequenceEqual(Enumerable.Range((n - 1) * run.Size + 1, run.Size)));
        }
    }
}
