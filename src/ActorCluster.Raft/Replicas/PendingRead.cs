using ActorCluster.Protocol;
using ActorCluster.Raft.Support;

namespace ActorCluster.Raft;

/// <summary>A linearizable read whose result a caller is waiting for.</summary>
abstract class PendingRead : Pending
{
    /// <summary>Gets or sets the replica, while the read waits for its confirmation.</summary>
    public ReplicaGroup? Group { get; set; }

    /// <summary>Gets or sets the support that has confirmed the read, or null if it needs a ReadIndex round.</summary>
    public LeaderSupport? Confirmation { get; set; }

    /// <summary>Gets what the caller contributes to the confirmation.</summary>
    public CallerProof Proof { get; init; }

    /// <summary>Gets or sets what the caller must verify before it uses the result, or null.</summary>
    public ReadCondition? Condition { get; set; }

    /// <summary>Gets whether the read is short enough to run among those of other groups, instead of in its group's actor.</summary>
    public virtual bool IsShort => false;

    /// <summary>Runs the read on a state machine that has reached the confirmed index.</summary>
    public abstract void Run(IStateMachine stateMachine, ulong index);

    /// <summary>Follows <see cref="Run"/>, so that the caller resumes without the replica's lock.</summary>
    /// <param name="mayRunInline">Whether the current thread is free to run the caller's continuation.</param>
    public virtual void Resume(bool mayRunInline)
    {
    }
}

/// <inheritdoc cref="PendingRead"/>
sealed class PendingRead<T>(Func<IStateMachine, T> read) : PendingRead
{
    readonly TaskCompletionSource<ReadResult<T>> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<ReadResult<T>> Outcome => _outcome.Task;

    public override void Run(IStateMachine stateMachine, ulong index)
    {
        if (_outcome.Task.IsCompleted) return;
        try
        {
            End(new ReadResult<T>(true, read(stateMachine), index, ErrorCode.None, NodeUid.None, ""));
        }
        catch (Exception e)
        {
            // The exception comes from the caller's delegate, so it must not fail the group.
            if (_outcome.TrySetException(e)) StopObserving();
        }
    }

    public override void Refuse(ErrorCode error, NodeUid leader, string message) => End(new ReadResult<T>(false, default, 0, error, leader, message));

    protected override void OnCancelled() =>
        Refuse(ErrorCode.DeadlineExceeded, NodeUid.None, "the deadline passed before the read was confirmed and applied");

    void End(in ReadResult<T> result)
    {
        if (_outcome.TrySetResult(result)) StopObserving();
    }
}
