using System.Runtime.ExceptionServices;
using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Execution;

/// <summary>A result that is set once, and that allocates a task only if a caller waits for it. Thread-safe. It must not be copied.</summary>
struct LazyTask<T> where T : class
{
    /// <summary>The result, or an <see cref="ExceptionDispatchInfo"/>.</summary>
    object? _outcome;

    TaskCompletionSource<T>? _waiter;

    public readonly bool IsFaulted => Volatile.Read(in _outcome) is ExceptionDispatchInfo;

    /// <summary>Gets the result, which must have been set, or throws its exception.</summary>
    public readonly T Value
    {
        get
        {
            (_outcome as ExceptionDispatchInfo)?.Throw();
            return (T)_outcome!;
        }
    }

    /// <summary>Returns a task that completes without a synchronization context.</summary>
    public Task<T> AsTask()
    {
        Interlocked.CompareExchange(ref _waiter, new(), null);
        Notify();
        return _waiter.Task;
    }

    public bool TrySet(T? result, Exception? error)
    {
        if (Interlocked.CompareExchange(ref _outcome, error is null ? result : ExceptionDispatchInfo.Capture(error), null) is not null) return false;
        Notify();
        return true;
    }

    readonly void Notify()
    {
        if (Volatile.Read(in _waiter) is { } waiter && Volatile.Read(in _outcome) is { } outcome)
            waiter.CompleteWithoutContext((outcome as T)!, (outcome as ExceptionDispatchInfo)?.SourceException);
    }
}
