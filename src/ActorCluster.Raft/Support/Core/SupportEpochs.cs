using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Support;

/// <summary>
/// Records which support the replicas of a node have withdrawn, and responds to the pings of leaders without involving any replica.
/// Invariant: a response voids every support that was withdrawn before it, either by its list or by its floor.
/// </summary>
/// <param name="incarnation">The node's incarnation.</param>
/// <param name="capacity">The number of withdrawals that are kept. A leader that has missed an older one must get all its support again.</param>
sealed class SupportEpochs(ulong incarnation, int capacity = RaftLimits.SupportWithdrawals) : ISupportEpochs
{
    readonly Queue<(ulong Counter, NodeUid Leader, GroupId Group)> _withdrawals = new();
    ulong _counter = 1;
    ulong _lastDropped;

    public SupportEpoch Current => new(incarnation, _counter);

    public void Withdraw(NodeUid leader, GroupId group)
    {
        if (_withdrawals.Count == capacity) _lastDropped = _withdrawals.Dequeue().Counter;
        _withdrawals.Enqueue((++_counter, leader, group));
    }

    public SupportResponse Respond(NodeUid leader, SupportPing ping)
    {
        var known = ping.KnownIncarnation == incarnation ? ping.KnownCounter : 0;
        var response = new SupportResponse { Number = ping.Number, Counter = _counter, Floor = _lastDropped > known ? _lastDropped : 0 };
        if (known == _counter) return response;

        foreach (var withdrawal in _withdrawals)
        {
            if (withdrawal.Counter > known && withdrawal.Leader == leader)
                response.Withdrawals.Add(new SupportWithdrawal { Group = withdrawal.Group.Value, Counter = withdrawal.Counter });
        }

        return response;
    }
}
