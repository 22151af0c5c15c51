using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Turns;
using ActorCluster.Links;

namespace ActorCluster.Grains.Execution;

/// <summary>How late a call is.</summary>
enum Lateness
{
    /// <summary>Its deadline has passed.</summary>
    Expired,

    /// <summary><see cref="GrainOptions.HandlerGrace"/> has also elapsed since the deadline.</summary>
    Overdue,

    /// <summary>Its deadline is near, and its handler blocks while its own code waits to run.</summary>
    Blocked,
}

/// <summary>The deadline of a call that has its turn, with the tokens that its handler sees. It is safe to use from any thread.</summary>
/// <remarks>Almost every call ends long before its deadline, so a call gets its own timer only shortly before that, or after 10 s.</remarks>
sealed class CallDeadline : ITurnTokens
{
    /// <summary>The time before the deadline at which the shared token is due. It may fire one slice late.</summary>
    const int LeadMs = 2 * DeadlineTokens.GranularityMs;

    /// <summary>The timer of a shared token stays until it is due, and the .NET runtime scans all timers several times a second.</summary>
    const int LongestSharedMs = 10_000;

    /// <summary>The time before the deadline at which a blocked handler fails, so that its caller still learns why.</summary>
    const int BlockedLeadMs = 500;

    readonly CallDispatcher _calls;
    readonly Invocation _call;
    readonly CancellationTokenRegistration _approach;
    readonly long _latestMs;
    CancellationTokenSource? _signal;
    CancellationTokenSource? _expired;
    CancellationTokenRegistration _cancellation;
    ITimer? _timer;
    long _expiresMs;
    bool _hasExpired;
    bool _isStopped;

    /// <param name="calls">The dispatcher, which a timer notifies when the call becomes late.</param>
    /// <param name="call">The call.</param>
    /// <param name="expiresMs">The deadline, by the node's own clock.</param>
    /// <param name="nowMs">The current time, by that clock.</param>
    public CallDeadline(CallDispatcher calls, Invocation call, long expiresMs, long nowMs)
    {
        (_calls, _call, _expiresMs) = (calls, call, expiresMs);
        _latestMs = nowMs + (long)CallTimeouts.Longest.TotalMilliseconds;
        if (expiresMs - nowMs > LeadMs)
        {
            _approach = Services.TurnDeadlines.After(Until(Math.Min(expiresMs - LeadMs, nowMs + LongestSharedMs), nowMs))
                .UnsafeRegister(static self => ((CallDeadline)self!).Approach(), this);
            return;
        }

        lock (this) CheckAfter(Until(expiresMs, nowMs));
    }

    public CancellationToken Signal => SourceIn(ref _signal).Token;

    public CancellationToken Expired => SourceIn(ref _expired).Token;

    public uint AwaitedMs => _call.RemainingMs(Services.NowMs) is { } ms ? (uint)Math.Max(1, ms) : 0;

    /// <summary>Whether the caller canceled the call.</summary>
    public bool IsCanceled { get; private set; }

    ExecutionServices Services => _calls.Services;

    /// <summary>
    /// Moves the deadline because a retry shows that the caller still waits. No handler gets more than <see cref="CallTimeouts.Longest"/>.
    /// </summary>
    public void Extend(long expiresMs)
    {
        lock (this) _expiresMs = Math.Max(_expiresMs, Math.Min(expiresMs, _latestMs));
    }

    /// <summary>Signals the handler. The deadline stays, unless <paramref name="expiresMs"/> is earlier.</summary>
    public void Cancel(long expiresMs = long.MaxValue)
    {
        lock (this)
        {
            if (_isStopped) return;
            IsCanceled = true;
            if (!_hasExpired && expiresMs < _expiresMs) CheckAfter(Until(_expiresMs = expiresMs, Services.NowMs));
        }

        Services.Scheduler.Schedule(() => Trigger(SourceIn(ref _signal)));
    }

    /// <summary>Follows the token of a local caller. That token is also its deadline, so the grace period must start at some time after it.</summary>
    public void CancelWith(CancellationToken caller)
    {
        var expiresMs = Services.NowMs + (long)Services.Options.RequestTimeout.TotalMilliseconds;
        _cancellation = caller.UnsafeRegister(_ => Cancel(expiresMs), null);
    }

    public void NoteBlocked()
    {
        var nowMs = Services.NowMs;
        var leftMs = Math.Min(Volatile.Read(ref _expiresMs) - nowMs, _call.RemainingMs(nowMs) ?? long.MaxValue);
        if (leftMs <= BlockedLeadMs) _calls.ReportLate(_call, Lateness.Blocked);
    }

    /// <summary>Cancels both tokens and stops the timer, because the activation has ended.</summary>
    public void Abort()
    {
        Stop();
        Services.Scheduler.Schedule(TriggerBoth);
    }

    public void Stop()
    {
        lock (this)
        {
            _isStopped = true;
            _approach.Unregister();
            _cancellation.Unregister();
            _timer?.Dispose();
        }
    }

    void CheckAfter(TimeSpan delay)
    {
        if (_timer is null) _timer = Services.Time.CreateTimer(static self => ((CallDeadline)self!).Check(), this, delay, Timeout.InfiniteTimeSpan);
        else _timer.Change(delay, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Only starts the timer, because a handler's cancellation callback must not delay the other calls that share the token.</summary>
    void Approach()
    {
        lock (this)
            if (!_isStopped && _timer is null) CheckAfter(TimeSpan.FromMilliseconds(Math.Max(0, _expiresMs - Services.NowMs)));
    }

    void Check()
    {
        Lateness lateness;
        lock (this)
        {
            if (_isStopped) return;
            if (!_hasExpired && Services.NowMs is var nowMs && nowMs < _expiresMs)
            {
                CheckAfter(Until(_expiresMs, nowMs));
                return;
            }

            lateness = _hasExpired ? Lateness.Overdue : Lateness.Expired;
            if (!_hasExpired) CheckAfter(Services.Options.HandlerGrace);
            _hasExpired = true;
        }

        _calls.ReportLate(_call, lateness);
        if (lateness == Lateness.Expired) TriggerBoth();
    }

    void TriggerBoth()
    {
        Trigger(SourceIn(ref _signal));
        Trigger(SourceIn(ref _expired));
    }

    void Trigger(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException e)
        {
            Services.FaultLog.CancellationCallbackThrew(e);
        }
    }

    static CancellationTokenSource SourceIn(ref CancellationTokenSource? source) =>
        source ?? Interlocked.CompareExchange(ref source, new(), null) ?? source;

    static TimeSpan Until(long atMs, long nowMs) => TimeSpan.FromMilliseconds(Math.Max(1, atMs - nowMs));
}
