using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>Performs a node's part in splits. Used only on the thread of <see cref="PartitionHost"/>.</summary>
sealed class SplitWork(KeyspaceState state, ReplicaStore replicas, KeyspaceOptions options, DeadlineTokens deadlines, TimeProvider time)
{
    /// <summary>The batch size for removing data that a split moved away. Requests run between batches.</summary>
    const int CleanupBatchSize = 1_000;

    /// <summary>The pause after such a batch, as a multiple of its duration. All replicas of both halves do this concurrently.</summary>
    const int CleanupPause = 2;

    /// <summary>The groups with a split step in progress.</summary>
    readonly HashSet<GroupId> _splitting = [];

    /// <summary>The groups whose cleanup is in progress. It can take a minute, so it must not delay a split, for which requests wait.</summary>
    readonly HashSet<GroupId> _tidying = [];

    /// <summary>Returns whether a replica can be opened now.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="find">Finds this node's replicas.</param>
    /// <param name="first">The initial state, or null to start from the disk or empty.</param>
    public bool CanOpen(PartitionView partition, Func<GroupId, PartitionReplica?> find, out SplitOff? first)
    {
        first = null;
        if (!partition.IsFromSplit || replicas.IsKnown(partition.Group)) return true;
        var parent = partition.CarriedBy is { } group ? find(group) : null;
        var mayCarry = parent is not null || (partition.CarriedBy is { } from && state.Map?.ByGroup(from)?.MayHaveReplica(state.Self) == true);
        var beginning = SplitSteps.Begin(partition, state.Self, parent?.Carried, mayCarry);
        if (beginning == Beginning.WithState) first = parent!.Carried!.From(parent.Partition.Group);
        return beginning != Beginning.Later;
    }

    /// <summary>Performs the split steps that are due. After a failure, the leader at the next check retries.</summary>
    /// <param name="context">The host's actor context.</param>
    /// <param name="led">The groups that this node leads.</param>
    public void GoOn(IContext context, IEnumerable<GroupId> led)
    {
        if (state.Map is not { } map) return;
        foreach (var group in led)
        {
            if (map.ByGroup(group) is not { } partition || state.Replica(group) is not { } replica || _splitting.Contains(group)) continue;
            if (NextStep(map, partition, replica) is not null)
            {
                Func<Task> propose = () => ProposeAsync(map, partition, replica);

                // The map already sends the requests for the upper half to the new group, which cannot start before the split.
                var isSplit = SplitSteps.IsDue(partition, replica.Place);
                Run(context, _splitting, group, isSplit ? state.Handovers.RunAsync(partition.Id, time, propose, isUrgent: true) : propose());
            }

            // The parent's leader has the state first, so it starts the new group's election instead of waiting for a timeout.
            if (map.CarriedBy(group) is { } half
                && state.Replica(half.Group) is { Group: { Status: { Leader.IsNone: true, Role: not RaftRole.Candidate } } first })
                first.StandFirst();
        }
    }

    /// <summary>Removes data that splits moved away from memory, once the new group no longer needs it.</summary>
    public void Tidy(IContext context)
    {
        foreach (var replica in state.Replicas)
        {
            var group = replica.Partition.Group;
            if (replica is not { HasLeftovers: true, Carried: null, HasEnded: false } || _tidying.Contains(group)) continue;

            // Calls wait for the first election and the first commit of a new group, which batches would delay.
            if (state.Map?.ByGroup(group)?.CarriedBy is null) Run(context, _tidying, group, TidyAsync(replica));
        }
    }

    (ByteString Command, ClockStamp Clock)? NextStep(PartitionMapView map, PartitionView partition, PartitionReplica replica) =>
        replica.ClockForEnd is { } clock
        && SplitSteps.Next(map, partition, replica.Place, replica.Carried, replica.NowMs, clock.Ms) is { } command
            ? (command, clock)
            : null;

    /// <summary>The step is built again, because it contains the time.</summary>
    Task ProposeAsync(PartitionMapView map, PartitionView partition, PartitionReplica replica) => NextStep(map, partition, replica) is { } step
        ? replica.ProposeStampedAsync(step.Command, step.Clock, deadlines.After(options.RequestTimeout)).AsTask()
        : Task.CompletedTask;

    async Task TidyAsync(PartitionReplica replica)
    {
        while (await replica.ReadAsync(TidyBatch, deadlines.After(options.RequestTimeout)) is ((true, var duration), null))
            await Task.Delay(duration * CleanupPause, time);
    }

    (bool HasMore, TimeSpan Duration) TidyBatch(PartitionStateMachine machine)
    {
        // Another split has begun meanwhile. The cleanup starts again after it.
        if (machine.Carried is not null) return (false, TimeSpan.Zero);
        var began = time.GetTimestamp();
        return (machine.Tidy(CleanupBatchSize), time.GetElapsedTime(began));
    }

    static void Run(IContext context, HashSet<GroupId> busy, GroupId group, Task work)
    {
        busy.Add(group);
        context.ReenterAfter(work, async ended =>
        {
            busy.Remove(group);
            await ended;
        });
    }
}
