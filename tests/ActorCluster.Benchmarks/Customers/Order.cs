namespace ActorCluster.Benchmarks.Customers;

/// <summary>The request to add a purchase.</summary>
[Orleans.GenerateSerializer, Orleans.Immutable]
public sealed record Order(Guid Id, string Sku, int Quantity, DateTimeOffset At);

/// <summary>The request to check out: the order, and the grains to read. The one with the fewest purchases records the order too.</summary>
[Orleans.GenerateSerializer]
public sealed record Basket(Order Order, string[] Sellers)
{
    public string ChooseSeller(long[] purchaseCounts) => Sellers[Array.IndexOf(purchaseCounts, purchaseCounts.Min())];
}
