using System.Threading.Tasks.Sources;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Keyspace.Actors;

/// <summary>A linearizable read of one key or grain. The first result counts, and the caller awaits it once. This class is thread-safe.</summary>
/// <param name="replica">The replica.</param>
/// <param name="machine">Its state.</param>
/// <param name="key">The key, which the partition must still own.</param>
/// <param name="read">Reads the state.</param>
/// <param name="began">The timestamp for the metrics, if any.</param>
/// <param name="continuesInline">Whether the caller's continuation is short and runs no application code.</param>
sealed class KeyRead<T>(
    PartitionReplica replica, PartitionStateMachine machine, string key, Func<PartitionStateMachine, T> read, long? began, bool continuesInline)
    : PendingRead, IValueTaskSource<(T? Value, Failure? Failure)>
{
    ManualResetValueTaskSourceCore<(T? Value, Failure? Failure)> _completion;
    (T? Value, Failure? Failure) _result;
    Exception? _error;

    /// <summary>Whether a run, a rejection or the deadline has claimed the read.</summary>
    bool _isClaimed;

    bool _hasRun;

    public ValueTask<(T? Value, Failure? Failure)> Result => new(this, _completion.Version);

    public override bool IsShort => true;

    public override void Run(IStateMachine stateMachine, ulong index)
    {
        _hasRun = TryClaim();
        if (!_hasRun) return;

        try
        {
            _result = replica.Serves(key, hash: null) ? (read(machine), null) : (default, replica.NotServed());
        }
        catch (Exception e)
        {
            // The exception comes from the caller's delegate, so it must not fail the group.
            _error = e;
        }
    }

    public override void Resume(bool mayRunInline)
    {
        if (_hasRun) Complete(mayRunInline);
    }

    public override void Refuse(ErrorCode error, NodeUid leader, string message) => Fail(PartitionReplica.Rejection(error, message));

    protected override void OnCancelled() => Fail(replica.NotConfirmed());

    bool TryClaim() => !Interlocked.Exchange(ref _isClaimed, true);

    void Fail(Failure failure)
    {
        if (!TryClaim()) return;

        _result = (default, failure);
        Complete(mayRunInline: false);
    }

    void Complete(bool mayRunInline)
    {
        StopObserving();
        replica.EndRead(began);
        _completion.RunContinuationsAsynchronously = !(continuesInline && mayRunInline);
        if (_error is null) _completion.SetResult(_result);
        else _completion.SetException(_error);
    }

    (T? Value, Failure? Failure) IValueTaskSource<(T? Value, Failure? Failure)>.GetResult(short token) => _completion.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<(T? Value, Failure? Failure)>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<(T? Value, Failure? Failure)>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);
}
