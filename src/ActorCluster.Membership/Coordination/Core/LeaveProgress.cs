using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Describes what a leaving member is still needed for, according to the committed view. Nothing may remain when the member is removed, or a group
/// could lose its majority.
/// </summary>
/// <param name="Votes">
/// Whether the member is a voter in the coordinator group, or that group has not yet committed a configuration without it.
/// </param>
/// <param name="Replicas">The number of partitions that still have a replica assigned to the member.</param>
/// <param name="Changing">The number of partitions that are moving off the member. Their groups may still need its vote.</param>
sealed record LeaveProgress(bool Votes, int Replicas, int Changing)
{
    /// <summary>Gets a value that indicates whether no group needs the member.</summary>
    public bool IsDone => !Votes && Replicas == 0 && Changing == 0;

    /// <summary>Computes a member's progress on the coordinator's leader.</summary>
    /// <param name="view">The committed view.</param>
    /// <param name="uid">The member's uid.</param>
    /// <param name="votersAreSettled">Whether the coordinator group has committed the view's voters as its configuration.</param>
    public static LeaveProgress Of(CommittedView view, ulong uid, bool votersAreSettled) =>
        Of(view.Partitions, uid, votes: !votersAreSettled || view.CoordinatorVoters.Contains(uid));

    /// <summary>
    /// Computes a member's progress from any node's snapshot. Only the leader knows whether the coordinator group has committed a configuration
    /// without the member.
    /// </summary>
    public static LeaveProgress Of(MembershipSnapshot members, NodeUid uid) =>
        Of(members.Partitions, uid.Value, votes: members.CoordinatorVoters.Contains(uid));

    static LeaveProgress Of(PartitionMap? partitions, ulong uid, bool votes)
    {
        int replicas = 0, changing = 0;
        foreach (var partition in partitions?.Partitions ?? [])
        {
            if (partition.Replicas.Contains(uid)) replicas++;
            else if (partition.Holders.Contains(uid)) changing++;
        }

        return new LeaveProgress(votes, replicas, changing);
    }

    public override string ToString() => IsDone ? "no group needs it" : string.Create(
        CultureInfo.InvariantCulture,
        $"it is still needed: {(Votes ? "it is a voter of the coordinator group, " : "")}{Replicas} replicas have not begun to move, "
            + $"{Changing} are moving");
}
