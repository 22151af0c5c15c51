namespace ActorCluster.Membership.Compatibility;

/// <summary>
/// The coordinator commands that an earlier release applied differently. A replica must derive the same state from a log as the release that wrote
/// it, and it replays that log before any snapshot can replace it, so no migration removes these rules. Each takes the cluster's level at the entry.
/// </summary>
static class ReplayRules
{
    /// <summary>Release 0.2.0 did not record whether an operator had ordered a leave, so a restart could cancel any leave.</summary>
    public static bool RecordsOrderedLeaves(uint level) => level >= 6;

    /// <summary>Release 0.4.0 rejected a token with the role of applications. A replay must not create a token that was rejected.</summary>
    public static bool KnowsApplicationRole(uint level) => level >= 8;

    /// <summary>The members of release 0.7.0 and earlier did not report their access mode, so their clusters were never recorded as closed.</summary>
    public static bool RecordsClosedClusters(uint level) => level >= 11;
}
