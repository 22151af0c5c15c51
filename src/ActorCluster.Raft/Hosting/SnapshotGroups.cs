using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;
using Proto;

namespace ActorCluster.Raft;

/// <summary>Routes incoming snapshots to the node's group actors.</summary>
sealed class SnapshotGroups(RaftHost host, IRootContext root) : ISnapshotTarget
{
    /// <summary>The state of a smaller snapshot would stay in memory anyway.</summary>
    const ulong LeastUnpackedBytes = 1024 * 1024;

    public Task<SnapshotAnswer> Offer(SnapshotOffer offer) => Ask(offer, answer => new SnapshotOffered(offer, answer));

    public ISnapshotUnpacker? BeginUnpacking(SnapshotOffer offer) =>
        offer.Meta.SizeBytes < LeastUnpackedBytes ? null : host.Snapshots.BeginUnpacking(new GroupId(offer.Group));

    public Task<SnapshotAnswer> Install(SnapshotOffer offer, PartialSnapshot content) =>
        Ask(offer, answer => new SnapshotArrived(offer, content, answer));

    Task<SnapshotAnswer> Ask(SnapshotOffer offer, Func<TaskCompletionSource<SnapshotAnswer>, object> question)
    {
        if (host.GroupOf(new GroupId(offer.Group)) is not { Pid: { } actor } group)
            return Task.FromResult(SnapshotAnswers.Of(SnapshotVerdict.UnknownGroup, $"this node has no replica of group {offer.Group}"));
        var answer = new TaskCompletionSource<SnapshotAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        root.Send(actor, question(answer));

        // A stopped actor never replies. An actor that is closed but still running does reply; whichever result is set first wins.
        if (group.IsClosed) answer.TrySetResult(SnapshotAnswers.Of(SnapshotVerdict.Stopping, $"the replica of group {offer.Group} has stopped"));
        return answer.Task;
    }
}
