namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <param name="Due">The time for which the instance waits, or null if it waits for a signal.</param>
public sealed record TripPlan(DateTimeOffset? Due);

public sealed record TripApproval(string By);

public sealed class Itinerary
{
    public string? Seat { get; set; }

    public Dictionary<string, int> Prices { get; set; } = [];
}
