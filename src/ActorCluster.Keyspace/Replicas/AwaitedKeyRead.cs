using System.Threading.Tasks.Sources;
using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

/// <summary>A <see cref="KeyRead"/> whose caller awaits it once.</summary>
/// <param name="replica">The replica.</param>
/// <param name="key">The key.</param>
/// <param name="read">Reads the state.</param>
/// <param name="continuesInline">Whether the caller's continuation is short and runs no application code.</param>
sealed class AwaitedKeyRead<T>(PartitionReplica replica, string key, Func<PartitionStateMachine, T> read, bool continuesInline)
    : KeyRead(replica), IValueTaskSource<(T? Value, Failure? Failure)>
{
    ManualResetValueTaskSourceCore<Failure?> _completion;
    T? _value;

    public override string Key => key;

    public ValueTask<(T? Value, Failure? Failure)> Result => new(this, _completion.Version);

    /// <summary>Gets whether the caller always resumes inline, as it must in a simulation, which has one thread.</summary>
    public bool IsSingleThreaded { get; init; }

    protected override void Read(PartitionStateMachine machine) => _value = read(machine);

    protected override void Complete(Failure? failure, Exception? error, bool mayRunInline)
    {
        _completion.RunContinuationsAsynchronously = !IsSingleThreaded && !(continuesInline && mayRunInline);
        if (error is null) _completion.SetResult(failure);
        else _completion.SetException(error);
    }

    (T? Value, Failure? Failure) IValueTaskSource<(T? Value, Failure? Failure)>.GetResult(short token) => (_value, _completion.GetResult(token));

    ValueTaskSourceStatus IValueTaskSource<(T? Value, Failure? Failure)>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<(T? Value, Failure? Failure)>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);
}
