using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Support;

/// <summary>What the leaders on this node know about the support that one other node has withdrawn, as of its last response.</summary>
/// <param name="capacity">The number of groups whose withdrawals are kept. Beyond that, all earlier support counts as void.</param>
sealed class PeerSupport(int capacity = RaftLimits.SupportWithdrawals)
{
    readonly Dictionary<GroupId, SupportEpoch> _withdrawals = [];
    SupportEpoch _known;
    SupportEpoch _floor;

    /// <summary>Gets the epoch up to which all withdrawals are known.</summary>
    public SupportEpoch Known => _known;

    public SupportPing NewPing(ulong number) => new() { Number = number, KnownIncarnation = _known.Incarnation, KnownCounter = _known.Counter };

    /// <summary>Takes the response to the latest ping.</summary>
    public void Receive(ulong incarnation, SupportResponse response)
    {
        _known = new SupportEpoch(incarnation, response.Counter);
        // This also voids everything that an earlier incarnation gave.
        _floor = SupportEpoch.Max(_floor, new SupportEpoch(incarnation, response.Floor));
        for (var i = 0; i < response.Withdrawals.Count; i++)
            _withdrawals[new GroupId(response.Withdrawals[i].Group)] = new SupportEpoch(incarnation, response.Withdrawals[i].Counter);
        if (_withdrawals.Count <= capacity) return;

        _floor = SupportEpoch.Max(_floor, _known);
        _withdrawals.Clear();
    }

    /// <summary>Returns whether the support that a group got in an epoch still stood at the last response, or was given after it.</summary>
    public bool Stands(GroupId group, SupportEpoch given) => given.IsAtLeast(_floor) && given.IsAtLeast(_withdrawals.GetValueOrDefault(group));
}
