using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>Performs a node's part in merges. Used only on the thread of <see cref="PartitionHost"/>.</summary>
/// <param name="state">The node's view of the keyspace.</param>
/// <param name="replicas">The replicas on the node's disk.</param>
/// <param name="find">Finds an open replica, whether or not it is serving.</param>
/// <param name="report">Reports a merge's outcome to the coordinator's leader. Called repeatedly until the map reflects it.</param>
/// <param name="options">Limits and timeouts.</param>
/// <param name="deadlines">Provides deadlines for this class's own requests.</param>
/// <param name="time">The node's clock.</param>
sealed class MergeWork(
    KeyspaceState state,
    ReplicaStore replicas,
    Func<GroupId, PartitionReplica?> find,
    Action<ReplicasSettled> report,
    KeyspaceOptions options,
    DeadlineTokens deadlines,
    TimeProvider time)
{
    readonly HashSet<GroupId> _busy = [];

    /// <summary>
    /// Returns the replicas of merge results that need opening. A new one qualifies once both source partitions have ended on this node.
    /// </summary>
    public IEnumerable<(PartitionView Partition, SplitOff? First)> Missing()
    {
        foreach (var (lower, upper, result) in state.Map?.Merges ?? [])
        {
            if (find(result.Group) is not null || !result.Founders.Contains(state.Self)) continue;
            if (replicas.IsKnown(result.Group)) yield return (result, null);
            else if (find(lower.Group)?.Ended is { } a && find(upper.Group)?.Ended is { } b)
                yield return (result, UnitedState.Of(a, b, result).From(lower.Group));
        }
    }

    /// <summary>Performs the merge steps that are due. After a failure, the leader at the next check retries.</summary>
    public void GoOn(IContext context)
    {
        if (state.Map is not { } map) return;
        foreach (var merge in map.Merges)
        {
            var (lower, upper, result) = (find(merge.Lower.Group), find(merge.Upper.Group), find(merge.Result.Group));
            var lives = result is { Group.Status: { Role: RaftRole.Leader, LeaderReady: true } status } ? status.CommitIndex : (ulong?)null;
            if (MergeSteps.Report(merge, lives, upper is not null && Leads(upper) ? upper.Place : null) is { } settled) report(settled);
            if (lower is null || upper is null) continue;

            // The lower partition's leader has the state first, and unlike the preferred leader it is never down for long. It therefore starts the
            // new group's election instead of waiting for a timeout.
            if (Leads(lower) && result?.Group is { Status: { Leader.IsNone: true, Role: not RaftRole.Candidate } } first) first.StandFirst();
            End(context, map, merge, merge.Upper, upper, lower, upper);
            End(context, map, merge, merge.Lower, lower, lower, upper);
        }
    }

    void End(
        IContext context,
        PartitionMapView map,
        Merge merge,
        PartitionView partition,
        PartitionReplica replica,
        PartitionReplica lower,
        PartitionReplica upper)
    {
        var hasSpace = true;
        if (_busy.Contains(partition.Group) || NextStep() is null) return;
        _busy.Add(partition.Group);
        context.ReenterAfter(RunAsync(), async ended =>
        {
            _busy.Remove(partition.Group);
            await ended;
            GoOn(context); // the other partition may end now, or the rejection can be reported
        });

        async Task RunAsync()
        {
            // The upper partition's end is final, and neither half serves until the result has been written.
            if (replica == upper) hasSpace = await replicas.TryReserveForMergeAsync(merge.Lower);

            // Once the upper partition has ended, its keys wait for the lower one.
            await state.Handovers.RunAsync(partition.Id, time, ProposeAsync, isUrgent: upper.Place.HasEnded);
        }

        bool IsTooLarge() => !hasSpace || upper.IsTooLargeWith(lower);

        (ByteString Command, ClockStamp Clock)? NextStep() => replica.ClockForEnd is { } clock
            && MergeSteps.Next(map, merge, partition, lower.Place, upper.Place, IsTooLarge(), replica.NowMs, clock.Ms) is { } command
                ? (command, clock)
                : null;

        // The step is built again, because it contains the time.
        Task ProposeAsync() => NextStep() is { } step
            ? replica.ProposeStampedAsync(step.Command, step.Clock, deadlines.After(options.RequestTimeout)).AsTask()
            : Task.CompletedTask;
    }

    static bool Leads(PartitionReplica replica) => replica.Group.Status is { Role: RaftRole.Leader, LeaderReady: true };
}
