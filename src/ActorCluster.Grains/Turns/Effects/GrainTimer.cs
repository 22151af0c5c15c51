using Google.Protobuf;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Periodically sends an activation a message from itself. The next period begins when the message's turn has ended, so ticks never pile up.
/// </summary>
sealed class GrainTimer(IMessage message, TimeSpan due, TimeSpan period, bool keepsLoaded) : IDisposable
{
    /// <summary>A .NET timer cannot wait for more than 49 days, so a longer delay takes several waits.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromDays(30);

    readonly Lock _gate = new();
    ITimer? _timer;
    TimeSpan _remaining;
    bool _isOver;

    public IMessage Message => message;

    /// <summary>Whether the timer is still running and keeps the grain from becoming idle.</summary>
    public bool KeepsLoaded => keepsLoaded && !IsOver;

    /// <summary>Is called when the timer is disposed, which the end of its activation also does.</summary>
    public Action? Disposed { get; set; }

    public bool IsOver
    {
        get
        {
            lock (_gate) return _isOver;
        }
    }

    public void Start(TimeProvider time, Action<GrainTimer> tick)
    {
        lock (_gate)
        {
            if (_isOver) return;
            // The timer must not keep the turn that starts it alive.
            using var flow = ExecutionContext.SuppressFlow();
            _timer = time.CreateTimer(_ => Elapse(tick), null, TakeWait(due), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Schedules the next tick after the message's turn has ended.</summary>
    public void Again()
    {
        lock (_gate)
        {
            if (_isOver) return;
            if (period == Timeout.InfiniteTimeSpan) _isOver = true;
            else _timer?.Change(TakeWait(period), Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isOver = true;
            _timer?.Dispose();
        }

        Disposed?.Invoke();
        Disposed = null;
    }

    TimeSpan TakeWait(TimeSpan delay)
    {
        var wait = delay < LongestWait ? delay : LongestWait;
        _remaining = delay - wait;
        return wait;
    }

    void Elapse(Action<GrainTimer> tick)
    {
        lock (_gate)
        {
            if (_remaining > TimeSpan.Zero && !_isOver)
            {
                _timer?.Change(TakeWait(_remaining), Timeout.InfiniteTimeSpan);
                return;
            }
        }

        tick(this);
    }
}
