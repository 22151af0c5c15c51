using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Decides how this process responds to a claim that its node is running as a newer incarnation. The committed process supersedes the claim
/// immediately. The claim was either a mistake or came from a later-started copy of its data, and that copy stops when the coordinator's leader
/// commits the response. A process that is not committed yet may itself be the copy, so it waits for the decision.
/// </summary>
sealed class ClaimedIncarnation
{
    /// <summary>The time after which a claim that the coordinator group has not committed is considered false.</summary>
    public const long DecideWithinMs = 3000;

    long? _since;

    /// <summary>Returns the incarnation that this process must now raise its own above, or null if there is none.</summary>
    public ulong? ToOutdo(MemberTable table, NodeInfo self, long nowMs)
    {
        if (table.ClaimAboutSelf is not { } claim)
        {
            _since = null;
            return null;
        }

        _since ??= nowMs;
        var isAboutThisProcess = string.Equals(claim.Node.SystemId, self.SystemId, StringComparison.Ordinal);
        if (!isAboutThisProcess && !table.IsCommittedProcess && nowMs - _since < DecideWithinMs) return null;
        _since = null;
        return claim.Incarnation;
    }
}
