using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Simulation.Groups;

/// <summary>Injects faults at random times until the run heals. It also repairs each fault after a while.</summary>
sealed class Nemesis(GroupSimulation simulation)
{
    readonly Xoshiro256 _random = simulation.World.RandomFor("nemesis");
    readonly HashSet<SimNode> _strikeAtCommit = [];
    bool _healed;
    int _strikes;
    bool _isReplacing;

    /// <summary>Whether fault injection has ended.</summary>
    public bool HasHealed => _healed;

    public void Begin()
    {
        if (simulation.Options.Moves.Count > 0) simulation.World.After(_random.Next(simulation.Options.NemesisMicros * 2), Move);
    }

    /// <summary>Repairs all faults and injects no more.</summary>
    public void Heal()
    {
        _healed = true;
        simulation.Network.Mend();
        simulation.Network.Faults = NetworkFaults.None;
        foreach (var node in simulation.Nodes)
        {
            node.Disk.CrashAfterOperations = null;
            node.Disk.CrashAfterRename = false;
            node.Disk.FailSyncAfter = null;
            node.Disk.IsFull = false;
            node.Resume();
            node.Start();
            // Liveness is guaranteed only if a vote can be made durable well within an election timeout (Raft paper, section 5.6).
            node.DiskMicros = Math.Min(simulation.Options.DiskMicros, node.TickMicros);
        }

        if (simulation.AllNodesBecomeVoters) PromoteAllNodes();
    }

    /// <summary>
    /// Makes every node a voter of every group, whatever the current membership is. It retries the request until that is done, as an operator would.
    /// </summary>
    void PromoteAllNodes()
    {
        var everybody = simulation.Everybody;
        var done = true;
        foreach (var replica in simulation.Nodes.SelectMany(n => n.Replicas))
        {
            if (replica.Core.Role == RaftRole.Leader) replica.EnterCore().ChangeMembers(everybody, []);
            done &= replica.Core.Voters.SequenceEqual(everybody) && replica.Core.Config.OutgoingVoters.Count == 0;
            replica.Pump();
        }

        if (!done) simulation.World.After(200_000, PromoteAllNodes);
    }

    /// <summary>
    /// Requests a random set of voters and learners for a group. The request goes to every replica that considers itself the leader, and there may be
    /// two.
    /// </summary>
    void ChangeMembers(GroupId group)
    {
        var shuffled = simulation.Nodes.OrderBy(_ => _random.Next(int.MaxValue)).Select(n => n.Uid).ToList();
        var voters = shuffled.Take(_random.Next(1, shuffled.Count + 1)).ToList();
        var learners = shuffled.Skip(voters.Count).Where(_ => _random.Chance(0.3)).ToList();
        foreach (var node in simulation.Nodes)
        {
            node.OfEachReplica(r =>
            {
                // This runs a moment later. If the run has healed by then, nothing would undo the change.
                if (_healed || r.Group != group || r.EnterCore().ChangeMembers(voters, learners) != MembershipChange.UnderWay) return;
                simulation.Trace("members change begun voters learners", node, group, (ulong)voters.Count, (ulong)learners.Count);
            });
        }
    }

    /// <summary>
    /// Handles the election of a leader, which may be struck before any node hears from it, shortly afterward, or at its first commit.
    /// </summary>
    public void LeaderElected(SimNode node)
    {
        if (_healed || _strikes == 0) return;
        _strikes--;
        var options = simulation.Options;
        switch (_random.Next(3))
        {
            case 0:
                Strike(node, options.Network.MinDelayMicros);
                break;
            case 1:
                Strike(node, (options.Network.MaxDelayMicros * 4) + (options.DiskMicros * 2));
                break;
            default:
                _strikeAtCommit.Add(node);
                break;
        }
    }

    /// <summary>Handles a leader's commit. The leader may be struck before it can announce the commit.</summary>
    public void LeaderCommitted(SimNode node)
    {
        if (!_healed && _strikeAtCommit.Remove(node)) Strike(node, simulation.Options.Network.MinDelayMicros);
    }

    void Strike(SimNode node, int withinMicros)
    {
        var life = node.Life;
        simulation.World.After(_random.Next(withinMicros), () =>
        {
            if (_healed || node.Life != life) return;
            simulation.Coverage.Count("new leader struck");
            if (_random.Chance(0.3))
            {
                Fell(node, powerLoss: true);
                return;
            }

            simulation.Network.Partition([node.Index], simulation.Nodes.Count);
            // One follower may still reach the leader. Its entries are then in two logs, which may be only a minority.
            if (_random.Chance(0.3)) simulation.Network.Join(node.Index, _random.Next(simulation.Nodes.Count));
            Later(simulation.Options.TickMicros * 60, simulation.Network.Mend);
        });
    }

    void Move()
    {
        if (_healed) return;
        var move = simulation.Options.Moves[_random.Next(simulation.Options.Moves.Count)];
        var node = simulation.Nodes[_random.Next(simulation.Nodes.Count)];
        simulation.Coverage.Count($"nemesis: {move}");
        simulation.Trace($"nemesis {move}", node, default);
        Do(move, node);
        simulation.World.After(_random.Next(simulation.Options.NemesisMicros * 2), Move);
    }

    void Do(NemesisMove move, SimNode node)
    {
        switch (move)
        {
            case NemesisMove.PowerLoss:
            case NemesisMove.Kill:
                if (node.IsUp) Fell(node, powerLoss: move == NemesisMove.PowerLoss);
                break;
            case NemesisMove.PowerLossOfAll:
                foreach (var each in simulation.Nodes.Where(n => n.IsUp)) Fell(each, powerLoss: true);
                break;
            case NemesisMove.PowerLossInDiskOperation:
                if (!node.IsUp) break;
                if (_random.Chance(0.3)) node.Disk.CrashAfterRename = true;
                else node.Disk.CrashAfterOperations = _random.Next(12);
                break;
            case NemesisMove.SyncError:
                if (node.IsUp) node.Disk.FailSyncAfter = _random.Next(4);
                break;
            case NemesisMove.Pause:
                node.Pause();
                Later(5_000_000, node.Resume);
                break;
            case NemesisMove.Partition:
                simulation.Network.Partition([.. simulation.Nodes.Select(n => n.Index).Where(_ => _random.Chance(0.5))], simulation.Nodes.Count);
                Later(5_000_000, simulation.Network.Mend);
                break;
            case NemesisMove.IsolateLeader:
                if (PickLeader() is not { } leading) break;
                simulation.Network.Partition([leading.Index], simulation.Nodes.Count);
                Later(5_000_000, simulation.Network.Mend);
                break;
            case NemesisMove.OneWayCut:
                simulation.Network.Cut(node.Index, _random.Next(simulation.Nodes.Count));
                Later(5_000_000, simulation.Network.Mend);
                break;
            case NemesisMove.SlowLink:
                simulation.Network.Slow(node.Index, _random.Next(simulation.Nodes.Count), _random.Next(1_000_000));
                Later(5_000_000, simulation.Network.Mend);
                break;
            case NemesisMove.DiskStall:
                node.DiskMicros = 6_000_000;
                Later(4_000_000, () => node.DiskMicros = simulation.Options.DiskMicros);
                break;
            case NemesisMove.DamageDisk:
                node = simulation.Nodes[_random.Next((simulation.Nodes.Count - 1) / 2)];
                if (node.IsUp) FellDamaged(node);
                break;
            case NemesisMove.WipeDisk:
                if (MayLose(node)) WipeDisk(node);
                break;
            case NemesisMove.DiskFull:
                node.Disk.IsFull = true;
                // Sometimes keep the disk full long enough to use up the reserve too.
                Later(_random.Chance(0.3) ? 20_000_000 : 5_000_000, () => node.Disk.IsFull = false);
                break;
            case NemesisMove.TransferLeadership:
                node.OfEachReplica(r => r.EnterCore().TransferLeadership(NodeUid.None));
                break;
            case NemesisMove.ChangeMembers:
                ChangeMembers(simulation.Groups[_random.Next(simulation.Groups.Count)]);
                break;
            case NemesisMove.ConnectionHint:
                node.OfEachReplica(r => r.EnterCore().LeaderLost(r.Core.Leader));
                break;
            case NemesisMove.StallLeader:
                if (PickLeader() is { } stalled) StallLeader(stalled);
                break;
            case NemesisMove.StrikeNewLeader:
                _strikes = _random.Next(3, 12);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(move), move, "unknown nemesis move");
        }
    }

    /// <summary>
    /// Returns whether every group keeps a majority without a node's disk, under every configuration that may be in effect on any replica.
    /// </summary>
    bool MayLose(SimNode node)
    {
        if (simulation.Nodes.Any(n => !n.IsUp)) return false;
        return simulation.Nodes.SelectMany(n => n.Replicas).All(replica =>
        {
            var core = replica.Core;
            for (var index = core.CommitIndex; index <= core.LastIndex; index++)
            {
                var config = core.ConfigAt(index);
                if (!Keeps(config.Voters) || config.OutgoingVoters.Count > 0 && !Keeps(config.OutgoingVoters)) return false;
            }

            return true;
        });

        bool Keeps(IReadOnlyCollection<ulong> voters) => voters.Count(v => v == node.Uid.Value || simulation.IsGone(v)) <= (voters.Count - 1) / 2;
    }

    void WipeDisk(SimNode node)
    {
        simulation.Coverage.Count("disk wiped");
        node.Wipe();
        Later(4_000_000, () => node.Start());

        // Replace it immediately, because an earlier change that has not started may rely on the lost disk. A late message from the lost node would
        // let that change start, and the group could then no longer commit anything.
        ReplaceWiped();
        if (_isReplacing) return;
        _isReplacing = true;
        KeepReplacing();
    }

    void KeepReplacing() => simulation.World.After(200_000, () =>
    {
        if (_healed) return;
        ReplaceWiped();
        KeepReplacing();
    });

    /// <summary>
    /// Asks the leader of each group that has a wiped member to replace it with the node's new uid, as an operator or a coordinator would.
    /// </summary>
    void ReplaceWiped()
    {
        foreach (var node in simulation.Nodes)
        {
            node.OfEachReplica(r =>
            {
                var config = r.Core.Config;
                if (r.Core.Role != RaftRole.Leader || !config.Voters.Concat(config.OutgoingVoters).Concat(config.Learners).Any(simulation.IsGone))
                    return;
                var voters = config.Voters.Select(Present).Distinct().ToList();
                r.EnterCore().ChangeMembers(voters, [.. config.Learners.Select(Present).Distinct().Except(voters)]);
            });
        }

        NodeUid Present(ulong uid) => simulation.NodeOf(uid).Uid;
    }

    SimNode? PickLeader()
    {
        var leaders = simulation.Nodes.Where(n => n.Replicas.Any(r => r.Core.Role == RaftRole.Leader)).ToList();
        return leaders.Count == 0 ? null : leaders[_random.Next(leaders.Count)];
    }

    /// <summary>
    /// Pauses a leader long enough for another one to be elected. When it resumes, it is still partitioned from the other nodes and hears from its
    /// clients first.
    /// </summary>
    void StallLeader(SimNode leader)
    {
        var ticks = _random.Next(5, 80);
        var micros = simulation.Options.TickMicros * ticks;
        if (ticks % 2 == 0 && !simulation.Options.LeaseReads)
        {
            leader.StallMailboxes(micros);
            return;
        }

        leader.Pause();
        simulation.Network.Partition([leader.Index], simulation.Nodes.Count);
        simulation.World.After(micros, () =>
        {
            if (!_healed) leader.Resume();
        });
        simulation.World.After(micros + (simulation.Options.TickMicros * _random.Next(1, 10)), () =>
        {
            if (!_healed) simulation.Network.Mend();
        });
    }

    void FellDamaged(SimNode node)
    {
        var damage = node.DrawDamage();
        Fell(node, powerLoss: true);
        damage();
    }

    void Fell(SimNode node, bool powerLoss)
    {
        node.Stop(powerLoss);
        // The other nodes may notice immediately that the node no longer accepts connections.
        if (_random.Chance(0.5))
        {
            foreach (var other in simulation.Nodes.Where(n => n.IsUp)) other.OfEachReplica(r => r.EnterCore().LeaderLost(node.Uid));
        }

        Later(4_000_000, () =>
        {
            // Crash again during recovery.
            if (!node.IsUp && simulation.Options.Moves.Contains(NemesisMove.PowerLossInDiskOperation) && _random.Chance(0.3))
                node.Disk.CrashAfterOperations = _random.Next(8);
            node.Start();
        });
    }

    void Later(int usualMicros, Action mend)
    {
        var maxMicros = (int)(usualMicros * simulation.Options.Outages);
        simulation.World.After(_random.Next(maxMicros / 20, maxMicros), () =>
        {
            if (!_healed) mend();
        });
    }
}
