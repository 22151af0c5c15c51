namespace ActorCluster.Links;

/// <summary>Reports that an address became reachable or unreachable.</summary>
/// <param name="Address">The peer's address.</param>
/// <param name="IsUp">False if a connection attempt failed. A connection that breaks and is re-established immediately raises no event.</param>
/// <param name="Reason">A human-readable reason why the link is down.</param>
sealed record LinkChange(string Address, bool IsUp, string Reason);
