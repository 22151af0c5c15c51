using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Support;

namespace ActorCluster.Simulation.Groups;

/// <summary>Exchanges the pings that confirm reads, for one incarnation of a node.</summary>
sealed class SimSupport(SimNode node, GroupSimulation simulation) : ISupportEpochs
{
    const int TimeoutTicks = 10;

    /// <summary>The list is short, so that leaders also miss withdrawals.</summary>
    const int KeptWithdrawals = 2;

    readonly SupportEpochs _epochs = new((ulong)node.Life, KeptWithdrawals);
    readonly ReadConfirmations<Action<LeaderSupport?>> _reads = new((ulong)node.Life << 32, TimeoutTicks);
    readonly Dictionary<GroupId, NamedSupport> _named = [];
    SupportStamp? _previousStamp;

    public SupportEpoch Current => _epochs.Current;

    public void Withdraw(NodeUid leader, GroupId group)
    {
        if (simulation.Options.Fault != InjectedFault.SupportNotWithdrawn) _epochs.Withdraw(leader, group);
    }

    /// <summary>Returns the stamp of the frame in which this node sends a request now.</summary>
    public SupportStamp StampRequest()
    {
        var (previous, current) = (_previousStamp, _previousStamp = Current.ToStamp(node.Uid));
        return simulation.Options.Fault == InjectedFault.StampBeforeRequest ? previous ?? current : current;
    }

    /// <inheritdoc cref="NamedSupport.NeedsNoPing"/>
    public bool NeedsNoPing(LeaderSupport support, CallerProof proof, out ReadCondition? condition)
    {
        var named = _named[support.Group] = _reads.Name(support, _named.GetValueOrDefault(support.Group));
        return named.NeedsNoPing(proof, out condition);
    }

    /// <summary>Starts to confirm a read, and later passes its confirmation, or null, to an action.</summary>
    public void Confirm(LeaderSupport support, SupportStamp? stamp, Action<LeaderSupport?> ended)
    {
        _reads.Add(ended, support, stamp);
        node.After(0, Pump);
    }

    public void Tick()
    {
        _reads.Tick(node.ClockMicros);
        Pump();
    }

    void Pump()
    {
        var pings = new List<(NodeUid To, SupportPing Ping)>();
        _reads.TakePings(node.ClockMicros, pings);
        var self = node.Uid;
        foreach (var (to, ping) in pings) node.Send(to, peer => peer.Respond(self, ping));
        foreach (var read in _reads.TakeEnded() ?? []) read.Read(read.Confirmation);
    }

    void Respond(NodeUid leader, SupportPing ping)
    {
        var (self, incarnation, response) = (node.Uid, Current.Incarnation, _epochs.Respond(leader, ping));
        if (response.Floor > 0) simulation.Coverage.Count("withdrawals missed");
        if (response.Withdrawals.Count > 0) simulation.Coverage.Count("withdrawal listed");
        node.Send(leader, peer => peer.Receive(self, incarnation, response));
    }

    void Receive(NodeUid from, ulong incarnation, SupportResponse response)
    {
        _reads.Receive(from, incarnation, response, node.ClockMicros);
        Pump();
    }
}
