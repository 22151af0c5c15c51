using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Versioning;

/// <summary>What the serializer records in addition to plain JSON still reaches the argument when the host has other parameters.</summary>
public sealed class ArgumentFidelityTests
{
    [Theory]
    [InlineData(nameof(ILookup.One))]
    [InlineData(nameof(ILookup.Two))]
    [InlineData(nameof(ILookup.Added))]
    [InlineData(nameof(ILookup.Renamed))]
    public async Task A_dictionary_keeps_its_comparer(string host)
    {
        using var test = GrainTest.Of<LookupGrain>();
        var grain = new Redirect(test, host).Lookup("test");
        foreach (var ignoresCase in new[] { true, false })
        {
            var prices = new Dictionary<string, int>(ignoresCase ? StringComparer.OrdinalIgnoreCase : null) { ["BOOK"] = 1 };
            Assert.Equal((ignoresCase, ignoresCase, ignoresCase), (await grain.One(prices), await grain.Two(prices), await grain.Added(prices)));
        }
    }

    [Fact]
    public async Task A_tuple_arrives_in_both_directions()
    {
        using var test = GrainTest.Of<LookupGrain>();
        Assert.Equal(("book", 6), await new Redirect(test, nameof(ILookup.PairTimes)).Lookup("test").Pair(("book", 3)));
        Assert.Equal(("book", 3), await new Redirect(test, nameof(ILookup.Pair)).Lookup("test").PairTimes(("book", 3)));
    }
}

public interface ILookup : IGrain
{
    Task<bool> One(Dictionary<string, int> prices);

    Task<bool> Two(Dictionary<string, int> prices, string key = "book");

    Task<bool> Added(Dictionary<string, int> prices, [WireAdded] string key = "book");

    Task<bool> Renamed([WireAlias("prices")] Dictionary<string, int> costs, string key = "book");

    Task<(string, int)> Pair((string Sku, int Count) line);

    Task<(string, int)> PairTimes((string Sku, int Count) line, int factor = 2);
}

sealed class LookupGrain : Grain<Tally>, ILookup
{
    public Task<bool> One(Dictionary<string, int> prices) => Two(prices, "book");

    public Task<bool> Two(Dictionary<string, int> prices, string key) => Task.FromResult(prices.ContainsKey(key));

    public Task<bool> Added(Dictionary<string, int> prices, string key) => Two(prices, key);

    public Task<bool> Renamed(Dictionary<string, int> costs, string key) => Two(costs, key);

    public Task<(string, int)> Pair((string Sku, int Count) line) => PairTimes(line, 1);

    public Task<(string, int)> PairTimes((string Sku, int Count) line, int factor) => Task.FromResult((line.Sku, line.Count * factor));
}
