using System.Threading.Tasks.Sources;

namespace ActorCluster.Keyspace.Batching;

/// <summary>A request in a <see cref="RoundQueue{TRequest}"/>. The first result counts, and the caller awaits it once. Thread-safe.</summary>
/// <param name="continuesInline">Whether the caller resumes on the thread that ends the round, which it must then not block.</param>
abstract class QueuedRequest<TResult>(bool continuesInline) : IValueTaskSource<TResult>
{
    ManualResetValueTaskSourceCore<TResult> _result = new() { RunContinuationsAsynchronously = !continuesInline };
    CancellationTokenRegistration _deadline;
    Phase _phase;

    enum Phase
    {
        Waiting,
        Sent,
        Ended,
    }

    /// <summary>Starts to observe the deadline. Call this before the request is queued.</summary>
    public ValueTask<TResult> WaitAsync(CancellationToken deadline)
    {
        _deadline = deadline.UnsafeRegister(static request => ((QueuedRequest<TResult>)request!).Expire(), this);
        return new(this, _result.Version);
    }

    /// <summary>Claims the request for a round. It returns false if the deadline has passed.</summary>
    public bool TrySend() => Interlocked.CompareExchange(ref _phase, Phase.Sent, Phase.Waiting) == Phase.Waiting;

    public void Complete(TResult result)
    {
        if (End() != Phase.Ended) _result.SetResult(result);
    }

    public void Throw(Exception error)
    {
        if (End() != Phase.Ended) _result.SetException(error);
    }

    /// <summary>Returns the result of a request whose deadline has passed.</summary>
    protected abstract TResult Expired(bool wasSent);

    /// <summary>Is called once, before the caller resumes.</summary>
    protected abstract void Release();

    void Expire()
    {
        var before = Interlocked.Exchange(ref _phase, Phase.Ended);
        if (before == Phase.Ended) return;
        Release();
        _result.SetResult(Expired(before == Phase.Sent));
    }

    Phase End()
    {
        var before = Interlocked.Exchange(ref _phase, Phase.Ended);
        if (before == Phase.Ended) return before;
        _deadline.Unregister();
        Release();
        return before;
    }

    TResult IValueTaskSource<TResult>.GetResult(short token) => _result.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<TResult>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<TResult>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);
}
