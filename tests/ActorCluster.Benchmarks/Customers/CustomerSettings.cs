namespace ActorCluster.Benchmarks.Customers;

/// <summary>The types that a customer's state consists of.</summary>
enum StateStyle
{
    Records,
    Classes,

    /// <summary>Records next to unusual members. The hot grains have only the records.</summary>
    Unusual,
}

/// <summary>The form of the customer workload.</summary>
/// <param name="Style">The types of the state.</param>
/// <param name="UsesEndpoints">Whether ASP.NET Core endpoints inside the servers call the grains, instead of the system's client.</param>
sealed record CustomerSettings(StateStyle Style, bool UsesEndpoints);
