using System.Globalization;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>The number of members that the coordinator's leader is in contact with, including itself, out of those that are not Removed.</summary>
readonly record struct LeaderContact(int Heard, int Standing)
{
    /// <summary>
    /// Returns why no member can be removed now, or null if removals are allowed. Every policy requires contact with more than half of the members
    /// (guarantee G5). A static quorum is an additional requirement, which keeps a cluster that suffers successive losses from shrinking to a few
    /// nodes.
    /// </summary>
    public string? Shortage(RemovalPolicy? policy)
    {
        if (Heard * 2 <= Standing)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"the coordinator's leader is in contact with {Heard} of {Standing} members, which is not more than half");
        if (policy is { Mode: RemovalMode.StaticQuorum } && Heard < policy.Quorum)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"the coordinator's leader is in contact with {Heard} members, but the removal policy requires {policy.Quorum}");
        return null;
    }
}
