using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster;

/// <summary>
/// Has the replicas of a partition write their recent rows to files before a split is planned. The split would otherwise write them while the
/// requests for its upper half wait. This only saves time, so the split goes ahead whatever happens here. This class is thread-safe.
/// </summary>
/// <param name="state">The node's view of the keyspace.</param>
/// <param name="links">The links to the other replicas.</param>
/// <param name="askForSnapshot">Asks a local group to take a snapshot.</param>
/// <param name="longestWait">How long a split waits for a majority of its replicas.</param>
/// <param name="time">The clock.</param>
sealed class SplitFlush(KeyspaceState state, NodeLinks links, Action<GroupId> askForSnapshot, TimeSpan longestWait, TimeProvider time)
{
    /// <summary>A split writes fewer bytes than this in a few milliseconds.</summary>
    const long LeastBytes = 1024 * 1024;

    static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(20);

    public void Serve() => links.Handlers.Answer(LinkMessage.ContentOneofCase.FlushGroup, async (_, request) =>
    {
        await FlushAsync(new GroupId(request.FlushGroup.Group)).ConfigureAwait(false);
        return new LinkMessage { FlushGroup = request.FlushGroup };
    });

    public async Task RunAsync(PlanSplit split, CancellationToken ct)
    {
        var members = state.Members;
        if (members.Capability < Capabilities.SharedFiles || state.Map?.ById(split.Partition) is not { } partition) return;
        var flush = new FlushGroup { Group = partition.Group.Value };
        var requests = partition.Replicas.Select(members.Find).Where(member => member is not null)
            .Select(member => links.AskAsync(member!.Address, new LinkMessage { FlushGroup = flush }, longestWait, ct).AsTask());

        // The new group needs only a majority to start, so a replica that is down delays nothing.
        await Task.WhenEach(requests).Take((partition.Replicas.Count / 2) + 1).CountAsync(CancellationToken.None).ConfigureAwait(false);
    }

    async Task FlushAsync(GroupId group)
    {
        if (state.Replica(group) is not { RecentBytes: >= LeastBytes } replica) return;
        replica.RequestUpkeep(RowUpkeep.Flush);
        for (var began = time.GetTimestamp(); replica is { HasUpkeep: true, HasEnded: false } && time.GetElapsedTime(began) < longestWait;)
        {
            // A replica ignores the request while it takes or receives another snapshot.
            askForSnapshot(group);
            await Task.Delay(CheckEvery, time).ConfigureAwait(false);
        }
    }
}
