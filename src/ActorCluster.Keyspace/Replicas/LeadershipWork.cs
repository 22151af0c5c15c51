using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>
/// Published on the actor system's event stream when this node starts leading a partition (the first entry of its term is applied, so it may activate
/// grains) and when it stops. In between, no other node commits anything in that term.
/// </summary>
sealed record PartitionLeadership(PartitionView Partition, ulong Term, bool Leads)
{
    /// <summary>Gets the generation of new epochs. It exceeds the partition's generation after a restore or a forced recovery.</summary>
    public uint EpochGeneration { get; init; } = Partition.Generation;
}

/// <summary>Performs a node's duties for the partitions that it leads. Used only on the thread of <see cref="PartitionHost"/>.</summary>
sealed class LeadershipWork(PartitionHost.Services services, SplitWork splits)
{
    readonly Dictionary<GroupId, (PID Grain, ulong Term)> _led = [];
    readonly Dictionary<GroupId, (bool Leads, ulong Term)> _heard = [];

    /// <summary>The transfers with which this node has tried to leave a group that the map moves away from it.</summary>
    readonly Dictionary<GroupId, (ulong ReplicasVersion, Task Transfer)> _leaving = [];

    readonly LeaderTransfers _transfers = new(services.State, services.Options.LeaderBalance, services.Time);

    /// <summary>The groups that this node leads.</summary>
    public IEnumerable<GroupId> Led => _led.Keys;

    public void Heard(IContext context, GroupLeadershipChanged changed)
    {
        // Opened may have read a newer status than this event. Ending that leadership would start it a second time in the same term.
        if (_led.TryGetValue(changed.Group, out var led) && Precedes(changed, led.Term)) return;
        _heard[changed.Group] = (changed.Role == RaftRole.Leader && changed.LeaderReady, changed.Term);
        Change(context, changed.Group, _heard[changed.Group]);
    }

    /// <summary>Handles a replica that starts serving.</summary>
    public void Opened(IContext context, PartitionReplica replica)
    {
        // If the event was published before the host subscribed, the status has the same information.
        var status = replica.Group.Status;
        var now = _heard.TryGetValue(replica.Partition.Group, out var heard)
            ? heard
            : (status.Role == RaftRole.Leader && status.LeaderReady, status.Term);
        Change(context, replica.Partition.Group, now);
    }

    /// <summary>Ends this node's leadership work for a group, because it lost leadership or is about to restart that work.</summary>
    public void End(IContext context, GroupId group) => Change(context, group, (false, 0));

    /// <summary>Ends the activations of a group that this node leads, so that they continue in a new epoch. Its KV grain stays.</summary>
    public void RenewEpoch(IContext context, GroupId group)
    {
        if (!_led.TryGetValue(group, out var led)) return;
        Publish(context, group, led.Term, leads: false);
        Publish(context, group, led.Term, leads: true);
    }

    public void EndAll(IContext context)
    {
        foreach (var group in _led.Keys.ToArray()) End(context, group);
    }

    /// <summary>Transfers leadership of partitions to the nodes that should lead them.</summary>
    public void Balance() => _transfers.Start(_led.Keys);

    /// <summary>
    /// Reconciles the members of each group that this node leads with the map, whatever they currently are: leaders change, and a group that was
    /// force-recovered has a single replica.
    /// </summary>
    public void ChangeReplicas(IContext context)
    {
        if (services.State.Map is not { } map) return;
        foreach (var group in _led.Keys)
        {
            if (map.ByGroup(group) is not { } partition || services.State.Replica(group) is not { } replica) continue;
            if (SplitSteps.IsDue(partition, replica.Place) || map.StandsStill(group)
                || (partition.IsSettled && IsAsPlanned(replica.Group.Status.Voters, partition.Replicas)))
                continue;
            if (HandsOverFirst(partition, replica)) continue;
            context.ReenterAfter(replica.Group.ChangeMembersAsync(partition.Replicas, [], partition.ReplicasVersion), async change =>
            {
                if (await change != MembershipChange.Done || partition.IsSettled) return;
                services.Report(new ReplicasSettled
                {
                    Partition = partition.Id,
                    ReplicasVersion = partition.ReplicasVersion,
                    Index = replica.Group.Status.CommitIndex,
                });
            });
        }
    }

    /// <summary>
    /// Returns whether a move waits for a transfer of the leadership. A leader that removes itself would step down without waiting for its calls.
    /// The transfer is tried once, so that it cannot hold up the move.
    /// </summary>
    bool HandsOverFirst(PartitionView partition, PartitionReplica replica)
    {
        if (partition.HasReplica(services.State.Self)) return false;
        if (_leaving.TryGetValue(partition.Group, out var tried) && tried.ReplicasVersion == partition.ReplicasVersion)
            return !tried.Transfer.IsCompleted;

        var heirs = partition.Replicas.Intersect(replica.Group.Status.Voters).Select(services.State.Members.Find);
        if (heirs.Where(member => member is { State: MemberState.Up }).MinBy(member => member!.IsImpaired) is not { } heir) return false;
        _leaving[partition.Group] = (partition.ReplicasVersion, services.State.Handovers.TransferAsync(replica, heir.Uid, services.Time));
        return true;
    }

    /// <summary>
    /// Returns whether the voters match the planned replicas. Called several times per second for every partition that this node leads.
    /// </summary>
    static bool IsAsPlanned(IReadOnlyList<NodeUid> voters, IReadOnlyList<NodeUid> replicas)
    {
        if (voters.Count != replicas.Count) return false;
        for (var i = 0; i < replicas.Count; i++)
        {
            if (!voters.Contains(replicas[i])) return false;
        }

        return true;
    }

    /// <summary>Starts the expiry of keys, leases and replies in the background. After a failure, the leader at the next check retries.</summary>
    public void ExpireKeys()
    {
        foreach (var group in _led.Keys)
        {
            if (services.State.Replica(group) is not { } replica) continue;
            _ = replica.ExpireKeysAsync(services.Deadlines.After(services.Options.RequestTimeout)).AsTask();
            _ = replica.SweepLeasesAsync();
            _ = replica.ExpireRepliesAsync(services.Deadlines.After(services.Options.RequestTimeout));
        }
    }

    public void ExpireSessions(IContext context)
    {
        foreach (var group in _led.Keys)
        {
            if (services.State.Replica(group) is not { } replica) continue;
            // Runs in the background. After a failure, the leader at the next sweep retries.
            context.ReenterAfter(
                replica.ExpireSessionsAsync(services.Deadlines.After(services.Options.RequestTimeout)).AsTask(),
                async ended => await ended);
        }
    }

    /// <summary>Returns whether an event happened before this node became the ready leader of a term.</summary>
    static bool Precedes(GroupLeadershipChanged changed, ulong term) =>
        changed.Term < term || (changed.Term == term && changed is { Role: RaftRole.Candidate or RaftRole.Leader, LeaderReady: false });

    void Change(IContext context, GroupId group, (bool Leads, ulong Term) now)
    {
        var (leads, term) = now;
        if (_led.TryGetValue(group, out var led) && !(leads && led.Term == term))
        {
            _led.Remove(group);
            _leaving.Remove(group);
            _transfers.End(group);
            context.System.Root.Stop(led.Grain);
            Publish(context, group, led.Term, leads: false);
        }

        // A replica that is still opening is checked again once it is open.
        if (!leads || _led.ContainsKey(group) || services.State.Replica(group) is not { HasEnded: false } replica) return;
        _led[group] = (SpawnGrain(context.System, replica, term), term);
        Publish(context, group, term, leads: true);
        splits.GoOn(context, [group]);
    }

    PID SpawnGrain(ActorSystem system, PartitionReplica replica, ulong term)
    {
        var id = KeyspaceState.KvGrainId(replica.Partition, term);
        var props = Props.FromProducer(() => new KvGrainActor(replica.Partition, services.Service, services.Router, services.Time));
        return system.Root.SpawnNamed(props, id);
    }

    void Publish(IContext context, GroupId group, ulong term, bool leads)
    {
        if (services.State.Replica(group) is not { } replica) return;
        var leadership = new PartitionLeadership(replica.Partition, term, leads) { EpochGeneration = replica.EpochGeneration };
        services.State.Set(leadership);
        context.System.EventStream.Publish(leadership);
    }
}
