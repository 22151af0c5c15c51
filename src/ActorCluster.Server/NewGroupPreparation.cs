using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;

namespace ActorCluster;

/// <summary>
/// Prepares the replicas of a partition for a split or a merge, because requests wait until a majority has written the new group's first snapshot.
/// Each replica reserves the disk space for it. Before a split, it also writes its recent rows to files. This class is thread-safe.
/// </summary>
/// <param name="state">The node's view of the keyspace.</param>
/// <param name="links">The links to the other replicas.</param>
/// <param name="raft">Returns the host of the local groups.</param>
/// <param name="longestWait">How long a change waits for a majority of its replicas.</param>
/// <param name="time">The clock.</param>
sealed class NewGroupPreparation(KeyspaceState state, NodeLinks links, Func<RaftHost> raft, TimeSpan longestWait, TimeProvider time)
{
    /// <summary>A split writes fewer bytes than this in a few milliseconds.</summary>
    const long LeastBytes = 1024 * 1024;

    static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(20);

    public void Serve() => links.Handlers.Answer(LinkMessage.ContentOneofCase.FlushGroup, async (_, request) =>
    {
        var group = new GroupId(request.FlushGroup.Group);
        var bytes = LeastBytes + BytesFor(group, request.FlushGroup.MergesNext);
        var hasSpace = !raft().IsDiskFull && await Task.Run(() => raft().Reserve!.TryHold(group, bytes)).ConfigureAwait(false);
        if (hasSpace && !request.FlushGroup.MergesNext) await FlushAsync(group).ConfigureAwait(false);
        return hasSpace
            ? new LinkMessage { FlushGroup = request.FlushGroup }
            : new LinkMessage { Failure = Failures.NotExecuted(ErrorCode.Conflict, "the disk is full") };
    });

    /// <summary>Prepares a change of the map if it creates a group. Returns the failure if too few replicas have the disk space for that.</summary>
    public Task<Failure?> RunAsync(PartitionMapCommand command, CancellationToken ct) =>
        (command.Split?.Partition ?? command.Merge?.Partition) is { } id && state.Map?.ById(id) is { } partition
            ? RunAsync(partition, mergesNext: command.Merge is not null, ct)
            : Task.FromResult<Failure?>(null);

    public async Task<Failure?> RunAsync(PartitionView partition, bool mergesNext, CancellationToken ct)
    {
        var members = state.Members;
        var flush = new FlushGroup { Group = partition.Group.Value, MergesNext = mergesNext };
        var requests = partition.Replicas.Select(members.Find).OfType<Member>().Select(async member =>
            (member.Name, (await links.AskAsync(member.Address, new LinkMessage { FlushGroup = flush }, longestWait, ct)).Message));
        var (prepared, full) = (0, new List<string>());
        await foreach (var request in Task.WhenEach(requests).ConfigureAwait(false))
        {
            var (name, response) = await request.ConfigureAwait(false);
            if (response?.Failure is { Code: ErrorCode.Conflict }) full.Add(name);

            // The new group needs only a majority to start, so a replica that is down delays nothing.
            else if (response?.FlushGroup is not null && ++prepared > partition.Replicas.Count / 2) return null;
        }

        // Replicas that are merely slow do not prevent the change.
        if (full.Count == 0) return null;
        var change = mergesNext ? "merged" : "split";
        return Failures.NotExecuted(
            ErrorCode.Conflict, $"partition {partition.Id} cannot be {change} until there is more disk space on {string.Join(", ", full.Order())}");
    }

    /// <summary>A split writes what is in memory. A merge writes both states to its snapshot, and may then load them into row files.</summary>
    long BytesFor(GroupId group, bool mergesNext)
    {
        if (state.Replica(group) is not { } replica) return 0;
        if (!mergesNext) return replica.Bytes;
        var upper = state.Map?.Partitions.SkipWhile(partition => partition.Group != group).ElementAtOrDefault(1);
        return 2 * (replica.StateBytes + ((upper is null ? null : state.Replica(upper.Group))?.StateBytes ?? replica.StateBytes));
    }

    async Task FlushAsync(GroupId group)
    {
        if (state.Replica(group) is not { RecentBytes: >= LeastBytes } replica) return;
        replica.RequestUpkeep(RowUpkeep.Flush);
        for (var began = time.GetTimestamp(); replica is { HasUpkeep: true, HasEnded: false } && time.GetElapsedTime(began) < longestWait;)
        {
            // A replica ignores the request while it takes or receives another snapshot.
            raft().AskForSnapshot(group);
            await Task.Delay(CheckEvery, time).ConfigureAwait(false);
        }
    }
}
