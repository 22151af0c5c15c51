using ActorCluster.Keyspace.Space;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>
/// Opens replicas for <see cref="PartitionHost"/> sequentially, outside its actor: reading a large state takes seconds, during which replicas that
/// are already open may become leaders. Sends the host each <see cref="PartitionReplica"/>, and then <see cref="Done"/>.
/// </summary>
sealed class ReplicaOpener(PartitionHost.Services services)
{
    const long MaxJournalBytes = 64 * 1024 * 1024;

    /// <summary>The groups whose replicas could not be opened because the disk was full.</summary>
    readonly HashSet<GroupId> _withoutRoom = [];

    public bool IsBusy { get; private set; }

    public bool LacksRoom => _withoutRoom.Count > 0;

    public bool LacksRoomFor(GroupId group) => _withoutRoom.Contains(group);

    public void Heard(NoRoom full) => _withoutRoom.Add(full.Group);

    public void TryAllAgain() => _withoutRoom.Clear();

    public void End() => IsBusy = false;

    public void Begin(IContext context, IReadOnlyList<(PartitionView Partition, SplitOff? First)> missing)
    {
        IsBusy = true;
        services.Replicas.Expect(missing.Count);
        var (root, self) = (context.System.Root, context.Self);
        _ = Task.Factory.StartNew(
            () =>
            {
                try
                {
                    foreach (var (partition, first) in missing.Where(m => IsStillMissing(m.Partition)))
                        root.Send(self, Open(partition, first, Notifier(root, self, partition.Group)));
                    root.Send(self, Done.Instance);
                }
                catch (Exception e)
                {
                    root.Send(self, new Failed(e));
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>
    /// A replica keeps this delegate for life. A lambda in <see cref="Begin"/> would also keep the initial states, and with them the rows and the
    /// files that the parent of a split had.
    /// </summary>
    static Action Notifier(IRootContext root, PID host, GroupId group) => () => root.Send(host, new PlaceChanged(group));

    /// <summary>Checks against the latest map, so that the host's invariant also holds for the last of many replicas. Thread-safe.</summary>
    bool IsStillMissing(PartitionView partition) =>
        services.State.Map is { } map
        && (map.ByGroup(partition.Group) is { } now
            ? now.MayHaveReplica(services.State.Self) || services.Replicas.IsOnDisk(now.Group)
            : map.IsOver(partition.Group) || map.Merges.Any(m => m.Result.Group == partition.Group));

    /// <summary>
    /// Opens a replica. Until a new replica has the group's log, it assumes that the voters are the group's founders. Invariant: only founders start
    /// as voters. Otherwise, replicas with empty logs could together elect a leader that lacks committed entries.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="first">The group's initial state, if this node has it and has no record of the replica.</param>
    /// <param name="placeChanged">Called when a split changes the partition's range.</param>
    object Open(PartitionView partition, SplitOff? first, Action placeChanged)
    {
        var options = services.Options;
        var historyBytes = Math.Min(options.MaxHistoryBytes, options.Memory.State.Limit / 8 / Math.Max(1, services.State.Map?.Partitions.Count ?? 1));
        var feed = new KeyFeed(options.MaxHistoryChanges, historyBytes, services.Time);
        var machine = new PartitionStateMachine(partition.Id, services.Parts(partition))
        {
            KeyRows = services.KeyRows(partition),
            Observer = feed,
            Journal = options.TracksChanges ? new ChangeJournal(JournalBytes) : null,
            PlaceChanged = placeChanged,
        };
        machine.CheckMemory = loaded => LoadLimit.Check(partition.Id, services.State.Bytes - machine.Bytes + loaded, options.Memory);
        IReplicaGroup group;
        try
        {
            group = first is not null
                ? services.Replicas.Found(first, machine)
                : services.Replicas.Open(
                    partition.Group,
                    partition.IsFromSplit ? [.. partition.Founders.Where(f => f != services.State.Self)] : partition.Founders,
                    machine);
        }
        catch (DiskFullException)
        {
            return new NoRoom(partition.Group); // nothing was acknowledged yet, so it can be retried
        }
        catch (OutOfMemoryException e) when (e is not InsufficientMemoryException)
        {
            throw LoadLimit.Exceeded(partition.Id, options.Memory, e);
        }

        // The first leader of a split or a merge is chosen by the leader that performs it.
        if (first is null && partition.Replicas.Count > 0 && partition.PreferredLeader == services.State.Self) group.Prefer();
        return new PartitionReplica(partition, group, machine, options, services.Time, feed) { Router = services.Router, Cluster = services.State };
    }

    /// <summary>Returns a replica's share of the memory for tracked changes, which is a quarter of the budget for state.</summary>
    long JournalBytes()
    {
        var replicas = services.State.Map?.Partitions.Count(partition => partition.MayHaveReplica(services.State.Self)) ?? 1;
        return Math.Min(MaxJournalBytes, services.Options.Memory.State.Limit / 4 / Math.Max(1, replicas));
    }

    /// <summary>Signals that a split changed a partition's range.</summary>
    public sealed record PlaceChanged(GroupId Group);

    /// <summary>Signals that the disk is too full to open a replica.</summary>
    public sealed record NoRoom(GroupId Group);

    /// <summary>Signals that all missing replicas have been opened.</summary>
    public sealed class Done
    {
        public static readonly Done Instance = new();
    }

    /// <summary>Signals that a replica could not be opened.</summary>
    public sealed record Failed(Exception Reason);
}
