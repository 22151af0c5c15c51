using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Determines from where the group's members still need the log. A leader knows that, and reports it in its heartbeats, because a follower may be
/// the leader by the time an absent member returns. It affects only what a replica keeps, never safety.
/// </summary>
sealed class NeededEntries(RaftLog log, RoleState roleState, Membership membership)
{
    /// <summary>Stands for the position of a voter that has not responded to its leader yet, and may need any entry.</summary>
    public const ulong Unknown = 1;

    ulong _reported;

    /// <summary>Gets the lowest index of a committed entry that a member lacks and that this log can supply, or 0 if there is none.</summary>
    public ulong First => roleState.IsLeader ? FirstOfMembers() : CanSupply(_reported) ? _reported : 0;

    public void Take(Heartbeat heartbeat) => _reported = heartbeat.NeededFrom;

    ulong FirstOfMembers()
    {
        var (members, first) = (membership.Members, 0UL);
        foreach (var member in members.All)
        {
            // A new learner starts with a snapshot.
            if (member == members.Self || member.State == ProgressState.Snapshot || member is { IsVoter: false, Match: 0 }) continue;
            var next = member.Match + 1;
            if (next <= log.Committed && CanSupply(next) && (first == 0 || next < first)) first = next;
        }

        return first;
    }

    bool CanSupply(ulong next) => next == Unknown || next > log.BaseIndex;
}
