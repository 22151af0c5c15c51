using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// Manages the replicas of the simulated nodes, each according to the partition map that its node knows. It follows the same rules as
/// <see cref="Keyspace.PartitionHost"/> (<see cref="SplitSteps"/> and <see cref="MergeSteps"/>), in simulation steps.
/// </summary>
sealed class SimPartitionHost(GrainRun run, SimCoordinator coordinator)
{
    /// <summary>The interval at which a node checks for pending work.</summary>
    const int LookMicros = 100_000;

    const int MaxCleanupBatch = 16;

    readonly Xoshiro256 _random = run.World.RandomFor("partition hosts");
    readonly Xoshiro256 _cleanups = run.World.RandomFor("cleanups");

    /// <summary>Whether all replicas are where the map says, and no node has leftovers of splits, merges or moves.</summary>
    public bool IsIdle => coordinator.IsIdle && run.Nodes.SelectMany(n => n.Replicas, (n, r) => (Node: n, Replica: r)).All(one =>
        coordinator.Map.ByGroup(one.Replica.Group)?.HasReplica(one.Node.Uid) == true && GrainRun.StateOf(one.Replica).Carried is null);

    /// <summary>Starts the periodic check after a node's process has started.</summary>
    public void Started(SimNode node) => node.After(LookMicros, () =>
    {
        Look(node);
        Tidy(node);
        Started(node);
    });

    /// <summary>
    /// Removes a batch of the data that splits have moved away, as <see cref="Keyspace.SplitWork.Tidy"/> does. The batches are small and
    /// differ between replicas, so that commands, snapshots, splits and crashes meet every stage of a cleanup.
    /// </summary>
    void Tidy(SimNode node)
    {
        if (run.Running(node) is not { Map: { } map } running) return;
        foreach (var replica in node.Replicas)
        {
            var state = GrainRun.StateOf(replica);
            if (!running.Has(replica.Group) || state is not { Carried: null, Place.HasEnded: false }) continue;
            if (!(state.HasLeftovers || state.HasGarbage) || map.ByGroup(replica.Group)?.CarriedBy is not null) continue;
            var hadLeftovers = state.HasLeftovers;
            state.Tidy(1 + _cleanups.Next(MaxCleanupBatch));
            if (hadLeftovers && !state.HasLeftovers) run.Coverage.Count("split cleaned up");
        }
    }

    /// <summary>Performs a node's pending work.</summary>
    public void Look(SimNode node)
    {
        if (run.Running(node) is not { } running || running.Map is not { } map) return;
        foreach (var group in map.Over) Leave(node, running, group, ulong.MaxValue);
        foreach (var partition in map.Partitions)
        {
            if (!partition.MayHaveReplica(node.Uid)) Leave(node, running, partition.Group, partition.IsSettled ? partition.SettledIndex : 0);
            else if (node.Replica(partition.Group) is not { } replica) Open(node, running, map, partition);
            else if (!running.Has(partition.Group)) Use(node, running, partition, replica); // A merge created it, or the map names it again.
            else if (replica.LeaderReady) Lead(node, running, map, partition, replica);
        }

        foreach (var merge in map.Merges) ContinueMerge(node, running, map, merge);
    }

    /// <summary>Takes a replica out of service, and deletes it once its group has removed it.</summary>
    /// <param name="node">The node.</param>
    /// <param name="running">The node's runtime.</param>
    /// <param name="group">The replica's group.</param>
    /// <param name="leftOutAt">The log index up to which the group is known to exclude the replica, or 0 if that is unknown.</param>
    static void Leave(SimNode node, GrainNode running, GroupId group, ulong leftOutAt)
    {
        if (node.Replica(group) is not { } replica) return;
        running.Remove(group);
        if (leftOutAt == 0) return;
        if (replica.Core.IsLeftOut) node.Forget(replica, isOver: leftOutAt == ulong.MaxValue);
        else replica.EnterCore().NoteLeftOut(leftOutAt);
    }

    void Open(SimNode node, GrainNode running, PartitionMapView map, PartitionView partition)
    {
        var group = partition.Group;
        if (node.IsForgetting(group)) return;
        if (node.HasForgotten(group))
        {
            Use(node, running, partition, node.TakeBack(group));
            return;
        }

        var parent = partition.CarriedBy is { } from ? node.Replica(from) : null;
        var carried = parent is null ? null : GrainRun.StateOf(parent).Carried;
        var mayCarry = parent is not null || (partition.CarriedBy is { } carrier && map.ByGroup(carrier)?.MayHaveReplica(node.Uid) == true);
        var beginning = partition.IsFromSplit ? SplitSteps.Begin(partition, node.Uid, carried, mayCarry) : Beginning.Empty;
        if (beginning == Beginning.Later) return;
        if (beginning == Beginning.Empty) run.Coverage.Count(partition.IsFromSplit ? "half joined without a state" : "replica joined");
        var others = new GroupConfig { Voters = { partition.Founders.Where(f => f != node.Uid).Select(f => f.Value).Order() } };
        var first = beginning == Beginning.WithState ? carried : null;
        Use(node, running, partition, node.Add(group, first?.Snapshot.Config ?? others, first));
    }

    void Use(SimNode node, GrainNode running, PartitionView partition, SimReplica replica)
    {
        running.Add(partition, run.GroupOf(node, replica), GrainRun.StateOf(replica));
        if (replica.LeaderReady) running.Heard(partition.Group, leads: true, replica.Core.Term);
    }

    void ContinueMerge(SimNode node, GrainNode running, PartitionMapView map, Merge merge)
    {
        var (lower, upper, result) = (node.Replica(merge.Lower.Group), node.Replica(merge.Upper.Group), node.Replica(merge.Result.Group));
        if (lower is null || upper is null) return; // One half has not started on this node.
        var (a, b) = (GrainRun.StateOf(lower), GrainRun.StateOf(upper));
        if (result is null && a.Ended is { } lowerEnd && b.Ended is { } upperEnd)
        {
            var first = UnitedState.Of(lowerEnd, upperEnd, merge.Result);
            result = node.Add(merge.Result.Group, first.Snapshot.Config, first);
        }

        var isTooLarge = _random.Chance(0.02); // Pretend that the result would be too large.
        foreach (var (replica, half) in new[] { (upper, merge.Upper), (lower, merge.Lower) })
        {
            if (replica.LeaderReady && running.TimesForEnd(replica.Group) is var (timeMs, clockMs))
                Propose(replica, MergeSteps.Next(map, merge, half, a.Place, b.Place, isTooLarge, timeMs, clockMs));
        }

        if (lower.LeaderReady) StandFirst(result);
        if (MergeSteps.Report(merge, result is { LeaderReady: true } ? result.Core.CommitIndex : null, upper.LeaderReady ? b.Place : null)
            is { } settled)
            coordinator.Report(settled, settled.Refused ? "merge refused" : "partitions merged");
    }

    void Lead(SimNode node, GrainNode running, PartitionMapView map, PartitionView partition, SimReplica replica)
    {
        var state = GrainRun.StateOf(replica);
        running.ExpireKeys(partition.Group);
        if (running.TimesForEnd(partition.Group) is var (timeMs, clockMs))
            Propose(replica, SplitSteps.Next(map, partition, state.Place, state.Carried, timeMs, clockMs));
        if (map.CarriedBy(partition.Group) is { } half) StandFirst(node.Replica(half.Group));
        if (SplitSteps.IsDue(partition, state.Place) || map.StandsStill(partition.Group)) return;
        if (partition.IsSettled && replica.Core.Voters.Order().SequenceEqual(partition.Replicas.Order())) return;

        // Done means that the group's committed log matches the map, so the group's initial state is on a majority of these disks.
        var change = replica.EnterCore().ChangeMembers(partition.Replicas, [], partition.ReplicasVersion);
        replica.Pump();
        if (change != MembershipChange.Done || partition.IsSettled) return;
        coordinator.Report(
            new ReplicasSettled { Partition = partition.Id, ReplicasVersion = partition.ReplicasVersion, Index = replica.Core.CommitIndex },
            "replicas settled");
    }

    static void StandFirst(SimReplica? replica)
    {
        if (replica is not { Core.Leader.IsNone: true }) return;
        replica.EnterCore().StandFirst();
        replica.Pump();
    }

    static void Propose(SimReplica replica, ByteString? command)
    {
        if (command is null) return;
        replica.TryPropose(command, static (_, _, _) => { });
        replica.Pump();
    }
}
