namespace ActorCluster.Membership;

/// <summary>Settings for failure detection.</summary>
/// <param name="ProbeMs">The probe period while the node is healthy. A member must respond within the period in which it is probed.</param>
/// <param name="Misses">The minimum number of consecutive missed periods before a member is Unreachable. It is suspected one period earlier.</param>
/// <param name="Relays">The number of members through which a member is probed indirectly if it has not responded within half a period.</param>
/// <param name="ProbeAllUpTo">
/// The maximum number of other members for which all are probed in every period. With more, one is chosen at random.
/// </param>
/// <param name="MaxRetries">The maximum number of members that missed the last period and are probed again, in addition to the chosen one.</param>
/// <param name="MaxHealthScore">The worst local health score. Timeouts are multiplied by at most this value + 1.</param>
/// <param name="Confirmations">
/// The number of independent confirmations that reduce the suspicion timeout to one period, if the cluster has that many other members.
/// </param>
/// <param name="MaxSuspicionPeriods">The suspicion timeout, in periods, when no other member confirms the suspicion.</param>
/// <param name="MaxStallMs">A node whose actors have been stalled for longer than this is unhealthy, even if it acknowledges probes.</param>
public sealed record DetectorOptions(
    int ProbeMs = 500,
    int Misses = 3,
    int Relays = 3,
    int ProbeAllUpTo = 15,
    int MaxRetries = 8,
    int MaxHealthScore = 4,
    int Confirmations = 3,
    int MaxSuspicionPeriods = 3,
    int MaxStallMs = 10_000);
