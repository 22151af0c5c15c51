using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// Simulates the coordinator group with the production state machine and policy, but with a model in place of the log, which the Raft simulations
/// verify separately. A decision commits immediately while the leader is running and has two-way connectivity to a majority of the voters. Otherwise,
/// nothing commits, and after an election timeout the voter that has been healthy the longest becomes the leader. Only the leader's own member learns
/// decisions immediately; all others learn them by gossip.
/// </summary>
sealed class CoordinatorModel
{
    /// <summary>As in production, the leader counts a member as in contact if it has heard from the member within this time.</summary>
    public const long ContactMs = 2000;

    const long DecideEveryMicros = 100_000;
    const long ElectionMs = 1000;

    readonly MemberSimulation _simulation;
    readonly CoordinatorStateMachine _machine = new();
    readonly CoordinatorPolicy _policy;
    long _leaderlessSince;
    string _leadingProcess = "";

    internal CoordinatorModel(MemberSimulation simulation)
    {
        _simulation = simulation;
        _policy = new CoordinatorPolicy(simulation.Options.Policy);
    }

    /// <summary>Gets the leader, or null while no member can lead.</summary>
    public SimMember? Leader { get; private set; }

    /// <summary>Gets the committed view.</summary>
    public CommittedView View => _machine.View;

    internal void Form(FormedCluster cluster)
    {
        Commit(new CoordinatorCommand { Form = cluster });
        Commit(new CoordinatorCommand { ClusterId = cluster.ClusterId, Admit = new AdmitDecision { Uids = { cluster.Members.Select(m => m.Uid) } } });
        _simulation.World.After(DecideEveryMicros, Decide);
    }

    /// <summary>Commits a command through the leader. Returns false if there is no leader or the command is rejected.</summary>
    public bool Propose(CoordinatorCommand command)
    {
        if (Leader is null || !CanLead(Leader)) return false;
        command.ClusterId = MemberSimulation.ClusterId;
        if (!Commit(command)) return false;
        Leader.Learn(View);
        return true;
    }

    /// <summary>Handles a join request that a member has received, by forwarding it to the leader.</summary>
    internal void OnJoin(SimMember asked, NodeInfo node, SimMember asker)
    {
        if (Leader is not { } leader) return;
        asked.Send(leader, node.CalculateSize() + 32, (Action)(() =>
        {
            if (leader != Leader
                || !Propose(CoordinatorPolicy.Join(node, leader.Table.Committed, leader.Table.Snapshot, uid => InContact(leader, uid))))
                return;
            var view = View;
            leader.Send(asker, view.CalculateSize(), (Action)(() => asker.Learn(view)));
        }));
    }

    bool Commit(CoordinatorCommand command)
    {
        var before = View;
        var result = (CoordinatorResult)_machine.Apply(new Entry
        {
            Term = 1,
            Index = _machine.AppliedIndex + 1,
            Kind = EntryKind.Command,
            Payload = command.ToByteString(),
        })!;
        if (result.Changed) _simulation.Oracle.Committed(before, View, Leader);
        return result.Ok;
    }

    void Decide()
    {
        _simulation.World.After(DecideEveryMicros, Decide);
        var now = _simulation.NowMs;
        if (Leader is { } old && (!CanLead(old) || old.Info.SystemId != _leadingProcess))
        {
            Leader = null;
            _leaderlessSince = now;
        }

        if (Leader is null)
        {
            if (now - _leaderlessSince < ElectionMs) return;
            Leader = Voters.Where(CanLead).MinBy(v => v.WellSinceMs); // A voter that has just returned has not caught up with the log yet.
            if (Leader is null) return;
            _leadingProcess = Leader.Info.SystemId;
            _policy.Reset(now);
        }

        var leader = Leader;
        leader.Learn(View);
        foreach (var command in _policy.Decide(
            now, leader.Table.Committed, leader.Table.Snapshot, uid => InContact(leader, uid), new CoordinatorGroupState(true)))
            Propose(command);
        if (CoordinatorPolicy.Voters(leader.Table.Committed, leader.Table.Snapshot, uid => InContact(leader, uid)) is { } voters) Propose(voters);
    }

    IEnumerable<SimMember> Voters => View.CoordinatorVoters.Select(v => _simulation.Of(new NodeUid(v)));

    bool InContact(SimMember leader, NodeUid uid) => leader.Gossip.HeardWithin(uid, _simulation.NowMs, ContactMs);

    bool CanLead(SimMember member)
    {
        if (!member.IsWell) return false;
        var reached = Voters.Count(
            v => v == member || (v.IsWell && !_simulation.Network.IsCut(member.Index, v.Index) && !_simulation.Network.IsCut(v.Index, member.Index)));
        return reached >= QuorumMath.Majority(View.CoordinatorVoters.Count);
    }
}
