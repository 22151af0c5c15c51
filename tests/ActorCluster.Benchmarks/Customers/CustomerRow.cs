namespace ActorCluster.Benchmarks.Customers;

/// <summary>One row of the <c>customers</c> command.</summary>
/// <param name="Name">The name that <c>--rows</c> selects.</param>
/// <param name="Text">The description in the report.</param>
/// <param name="Required">The minimum ratio of our throughput to that of Orleans for calls from a client, if there is one.</param>
/// <param name="Call">Performs one call.</param>
sealed record CustomerRow(string Name, string Text, double? Required, Func<CustomerCaller, Task> Call)
{
    /// <summary>Gets the minimum ratio for calls from endpoints inside the servers, if there is one.</summary>
    public double? OfEndpoints { get; init; }

    public static CustomerRow Cold { get; } = new("cold", "The mix on new processes", 0.9, caller => caller.MixAsync());

    public static CustomerRow LongTail { get; } = new("long-tail", "The mix on grains that are not active", 1, caller => caller.MixLongTailAsync());

    public static CustomerRow Latency { get; } = new("latency", "The mix at a fixed rate", null, caller => caller.MixAsync());

    public static IReadOnlyList<CustomerRow> All { get; } =
    [
        new("mix", "90% profiles, 10% purchases; skewed keys", 1.3, caller => caller.MixAsync()) { OfEndpoints = 1 },
        new("purchase", "Add a purchase", 2, caller => caller.AddPurchaseAsync(CustomerData.NextUniform())) { OfEndpoints = 1.8 },
        new("profile", "Return the profile, [ReadOnly]", 0.5, caller => caller.ReadProfileAsync(CustomerData.NextUniform())),
        new("number", "Return one number, without [ReadOnly]", 1.2, caller => caller.CountPurchasesAsync(CustomerData.NextUniform()))
        {
            OfEndpoints = 0.9,
        },
        new("checkout", "Read five grains, write one, write itself", 1.3, caller => caller.CheckoutAsync()) { OfEndpoints = 1.3 },
        new("hot-filter", "One grain behind an empty async filter", 8, caller => caller.AddPurchaseAsync(CustomerData.Filtered)),
        new("hot-async", "One grain with an async handler", 8, caller => caller.AddPurchaseAsync(CustomerData.Hot)),
        Latency,
        Cold,
        LongTail,
    ];

    public static CustomerRow Named(string name) => All.Single(row => row.Name == name);
}
