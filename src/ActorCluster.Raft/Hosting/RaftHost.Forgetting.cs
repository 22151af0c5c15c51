using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft;

// Cleanup of replicas that were removed from their groups.
sealed partial class RaftHost
{
    /// <summary>The remaining state of deleted replicas. A replica of the same group that starts later continues from this state.</summary>
    readonly Dictionary<GroupId, RecoveredGroup> _forgotten = [];

    /// <summary>
    /// Durably deletes a replica that was removed from its group (see <see cref="GroupStatus.IsLeftOut"/>). The state, log and snapshot are deleted;
    /// the term and vote are kept. A later replica of the group on this node starts as suspect: it votes and counts toward a quorum only after a
    /// leader has sent it everything that the deleted replica may have acknowledged. The task completes when the deletion is durable.
    /// </summary>
    /// <exception cref="OperationCanceledException">
    /// The host is stopping. Either nothing was deleted, or the next start finds the replica deleted.
    /// </exception>
    public async Task ForgetAsync(GroupId id)
    {
        if (Find(id) is not ReplicaGroup group || !group.Status.IsLeftOut)
            throw new InvalidOperationException($"this node has no replica that was removed from group {id}");
        var reason = $"{Self} was removed from group {id} and has discarded its log";
        var ended = new TaskCompletionSource<HardState>(TaskCreationOptions.RunContinuationsAsynchronously);
        _system.Root.Send(group.Pid!, new ReleaseReplica(reason, ended));
        await OrEndAsync(ended.Task).ConfigureAwait(false);
        var state = await ended.Task.ConfigureAwait(false);
        await _system.Root.PoisonAsync(group.Pid!).ConfigureAwait(false); // earlier requests still get their replies

        var durable = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Log.Submit(new LogWrite(id, state, [], Forgotten: reason), () => durable.TrySetResult());
        await OrEndAsync(durable.Task).ConfigureAwait(false);
        try
        {
            Snapshots.Delete(id);
        }
        catch (Exception e)
        {
            Fail(e, $"deleting the snapshot of group {id}, which this node has left");
            throw;
        }

        lock (_gate)
        {
            _forgotten[id] = new RecoveredGroup(id, state, group.FirstConfig, Snapshot: null, [], new Suspicion(reason, IsForgotten: true));
            _groups = [.. _groups.Where(g => g != group)];
        }
    }

    /// <summary>Waits for a task, and throws if the host fails or stops first.</summary>
    async Task OrEndAsync(Task task)
    {
        await Task.WhenAny(task, _failed.Task, _stopped.Task).Unwrap().ConfigureAwait(false);
        if (!task.IsCompleted) throw new OperationCanceledException("the node is stopping");
    }
}
