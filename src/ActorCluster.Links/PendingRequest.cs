using System.Collections.Concurrent;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links;

/// <summary>A pending request that is waiting for its response.</summary>
/// <param name="number">The number that matches the response to the request.</param>
/// <param name="pending">The link's pending requests. The request is among them from <see cref="Begin"/> until it ends.</param>
/// <param name="continuesInline">Whether the caller resumes on the thread that reads the link, which it must then not block.</param>
sealed class PendingRequest(uint number, ConcurrentDictionary<uint, PendingRequest> pending, bool continuesInline = false)
    : TaskCompletionSource<LinkAnswer>, IThreadPoolWorkItem
{
    LinkAnswer _answer;
    RequestState _state;
    CancellationTokenRegistration _timeout;
    CancellationTokenRegistration _cancellation;

    /// <summary>Counts the end of <see cref="Begin"/> and the end of the request. The later one releases the registrations.</summary>
    int _finishedSteps;

    /// <summary>The request's state. Invariant: it changes only once, so a request reported as not sent is never sent later (guarantee G6).</summary>
    enum RequestState
    {
        Waiting,
        Sent,
        Withdrawn,
    }

    public uint Number => number;

    /// <summary>Whether the request was sent, and so may have been executed. Read by the sending side.</summary>
    public bool IsSent => _state == RequestState.Sent;

    /// <summary>Starts to wait for the response, until the attempt times out or the caller cancels.</summary>
    public void Begin(CancellationToken attempt, CancellationToken ct)
    {
        pending[number] = this;
        _timeout = attempt.UnsafeRegister(static request => ((PendingRequest)request!).Abandon("the request timed out"), this);
        _cancellation = ct.UnsafeRegister(static request => ((PendingRequest)request!).Abandon("the caller stopped waiting"), this);
        FinishStep();
    }

    /// <summary>Marks the request as sent. Call it before sending.</summary>
    /// <returns>False if the request was abandoned and must not be sent.</returns>
    public bool TrySend() => Become(RequestState.Sent) == RequestState.Waiting;

    public void Answer(LinkMessage answer) => End(new LinkAnswer(LinkOutcome.Answered, answer, ""), continuesInline);

    public void Abandon(string why) => End(Withdraw(why), continuesInline);

    /// <summary>Abandons a request whose task no caller has yet, so that the caller sees the failure synchronously.</summary>
    public void Reject(string why) => End(Withdraw(why), isInline: true);

    LinkAnswer Withdraw(string why) =>
        new(Become(RequestState.Withdrawn) == RequestState.Sent ? LinkOutcome.Unknown : LinkOutcome.NotSent, null, why);

    void End(in LinkAnswer answer, bool isInline)
    {
        if (!pending.TryRemove(number, out _)) return;
        _answer = answer;
        FinishStep();
        // In the global queue, all callers of a frame resume before the writer that the first of them wakes, so their next requests share a frame.
        if (isInline) SetResult(answer);
        else ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute() => SetResult(_answer);

    void FinishStep()
    {
        if (Interlocked.Increment(ref _finishedSteps) < 2) return;
        _timeout.Unregister();
        _cancellation.Unregister();
    }

    /// <returns>The previous state.</returns>
    RequestState Become(RequestState next) => Interlocked.CompareExchange(ref _state, next, RequestState.Waiting);
}
