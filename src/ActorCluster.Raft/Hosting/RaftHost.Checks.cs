using ActorCluster.Raft.Checking;
using ActorCluster.Raft.Replicas;
using ActorCluster.Raft.Snapshots;

namespace ActorCluster.Raft;

// The node's part in the consistency checks of its groups.
sealed partial class RaftHost
{
    readonly SnapshotThrottle _checkRate;
    Task _checking = Task.CompletedTask;

    /// <summary>Gets the age of the oldest change on this node that no completed check covers, or zero if there is none.</summary>
    public TimeSpan OldestUnchecked => _groups.Min(group => group.UncheckedSince) is { } since ? _time.GetElapsedTime(0) - since : TimeSpan.Zero;

    internal CheckTurns CheckTurns { get; }

    /// <summary>
    /// Runs state hashing in the background, one job at a time per node, because hashing occupies a CPU core for as long as writing a snapshot does.
    /// </summary>
    internal void RunCheck(Action work)
    {
        lock (_gate)
        {
            _checking = _checking.ContinueWith(
                _ => work(),
                CancellationToken.None,
                TaskContinuationOptions.DenyChildAttach | TaskContinuationOptions.LongRunning,
                Options.BlockingWork);
        }
    }

    /// <summary>Hashes a state at the node's rate for checks. It blocks, and returns null if the host stops first.</summary>
    internal ulong? Hash(IStateSnapshot state)
    {
        try
        {
            return StateHasher.Of(state, bytes =>
            {
                if (Task.WaitAny(_stopped.Task, _checkRate.TakeAsync(bytes, CancellationToken.None)) == 0) throw new OperationCanceledException();
            });
        }
        catch (OperationCanceledException) when (_stopped.Task.IsCompleted)
        {
            return null;
        }
    }
}
