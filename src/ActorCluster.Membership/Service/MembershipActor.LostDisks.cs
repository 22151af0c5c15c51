using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using GossipMessage = ActorCluster.Protocol.Membership.Gossip;

namespace ActorCluster.Membership;

/// <summary>Finds members that have come back with an empty directory, and stops a second cluster that one of them has formed.</summary>
sealed partial class MembershipActor
{
    /// <summary>The report that has stopped this node. Its gossip passes it on to the other members until the process ends.</summary>
    OlderCluster? _olderCluster;

    /// <summary>
    /// Contacts the addresses of removed members, which regular gossip no longer reaches. The messages name their UIDs, so an unrelated node that has
    /// taken over such an address ignores them. Only voters send them, which bounds the connections in a large cluster.
    /// </summary>
    void ContactRemoved()
    {
        if (!_coordinator.IsVoter(_table)) return;
        foreach (var member in LostDisks.Missing(_table.Snapshot).Where(m => m.State == MemberState.Removed && !_quarantine.Holds(m.Address)))
            Queue(_gossip.Contact(member.Address, member.Uid));
    }

    bool MayRespondTo(FormingMessage message) =>
        message.Hello is not { WasContacted: true } || LostDisks.IsExpected(message.From, _table.Snapshot, _service.Seeds.Addresses);

    /// <summary>Notifies whichever process is at the address of a missing member that this cluster has a quorum.</summary>
    void ClaimMissingMembers()
    {
        if (_olderCluster is not null)
        {
            foreach (var send in _unsent) send.Message.OlderCluster = _olderCluster;
            return;
        }

        if (_unsent.Count == 0 || !_coordinator.IsLeader) return;
        var toStrangers = _unsent.FindAll(send => _table.Find(new NodeUid(send.Message.To)) is not { IsActive: true });
        if (toStrangers.Count == 0 || !CoordinatorPolicy.HasContactMajority(_table.Committed, _table.Snapshot, IsInContact(_clock.NowMs))) return;
        var missing = LostDisks.Missing(_table.Snapshot).ToLookup(member => member.Address, StringComparer.Ordinal);
        foreach (var send in toStrangers)
        {
            if (missing[send.Address].MaxBy(member => member.View) is { } last)
                send.Message.OlderCluster = new OlderCluster { ClusterId = _table.ClusterId, Name = last.Name, Address = last.Address };
        }
    }

    void StopIfSecondCluster(GossipMessage gossip)
    {
        if (_olderCluster is not null) return;
        _olderCluster = LostDisks.FindOlderCluster(gossip, _self, _table.ClusterId, _table.Snapshot, isFounder: _forming.Formed is not null);
        if (_olderCluster is not { } older) return;
        var message = _store.MarkSecondCluster(
            $"{Printable.Of(older.Name)} at {Printable.Of(older.Address)} formed cluster {_table.ClusterId} with an empty data directory, but "
                + $"the older cluster {Printable.Of(older.ClusterId)} has a quorum and a member of that name and address");
        foreach (var member in _table.Members.Where(m => m.State != MemberState.Removed)) Queue(_gossip.Contact(member.Address, member.Uid));
        _service.Fail(new InvalidOperationException(message));
    }
}
