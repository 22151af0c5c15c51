using System.Globalization;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Defines the sizes of the workload, and generates its keys and values.</summary>
static class CustomerData
{
    public const int Customers = 2000;
    public const int Purchases = 20;
    public const int Settings = 10;

    /// <summary>The number of the hot grain behind a filter.</summary>
    public const int Filtered = Customers;

    /// <summary>The number of the hot grain with an asynchronous handler.</summary>
    public const int Hot = Customers + 1;

    public const int Grains = Customers + 2;

    /// <summary>Checkouts start in the lower half of the customers and call the upper half, so that calls never form a cycle.</summary>
    public const int Buyers = Customers / 2;

    const int SellersPerBasket = 5;
    const double ZipfExponent = 0.99;

    static readonly string[] Identities = [.. Enumerable.Range(0, Grains).Select(i => Numbered("customer", i))];
    static readonly string[] Skus = [.. Enumerable.Range(0, 1000).Select(Product.SkuOf)];
    static readonly double[] CumulativeWeights = SumZipfWeights();

    public static string IdentityOf(int customer) => customer < Grains ? Identities[customer] : Numbered("customer", customer);

    public static int NumberOf(string identity) => int.Parse(identity.AsSpan(identity.IndexOf('-') + 1), CultureInfo.InvariantCulture);

    public static int NextUniform() => Random.Shared.Next(Customers);

    public static int NextSkewed()
    {
        var index = Array.BinarySearch(CumulativeWeights, Random.Shared.NextDouble() * CumulativeWeights[^1]);
        return index < 0 ? ~index : index;
    }

    public static Order CreateOrder() =>
        new(Guid.NewGuid(), Skus[Random.Shared.Next(Skus.Length)], Random.Shared.Next(1, 10), TimeProvider.System.GetUtcNow());

    public static Basket CreateBasket()
    {
        var first = Random.Shared.Next(Buyers, Customers - SellersPerBasket + 1);
        return new Basket(CreateOrder(), Identities[first..(first + SellersPerBasket)]);
    }

    public static Dictionary<string, string> CreateSettings() =>
        Enumerable.Range(0, Settings).ToDictionary(i => Numbered("setting", i), i => Numbered("value", i));

    static string Numbered(string prefix, int number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}-{number}");

    static double[] SumZipfWeights()
    {
        var sum = 0.0;
        return [.. Enumerable.Range(1, Customers).Select(rank => sum += Math.Pow(rank, -ZipfExponent))];
    }
}
