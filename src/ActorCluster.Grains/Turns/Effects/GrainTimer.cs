using ActorCluster.Protocol;

namespace ActorCluster.Grains.Turns;

/// <summary>Returns the request of a timer's next tick, or the reason why it cannot run.</summary>
delegate (GrainRequest? Request, Failure? Failure) TimerTick(GrainTurns turns);

/// <summary>Periodically gives an activation a call from itself. The next period begins when that call has ended, so ticks never pile up.</summary>
sealed class GrainTimer(TimerTick request, TimeSpan due, TimeSpan period, bool keepsLoaded) : IDisposable
{
    /// <summary>A .NET timer cannot wait for more than 49 days, so a longer delay takes several waits.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromDays(30);

    static readonly TimeSpan Postponement = TimeSpan.FromSeconds(1);

    readonly Lock _gate = new();
    readonly TimeSpan _due = due >= TimeSpan.Zero ? due : throw new ArgumentOutOfRangeException(nameof(due), due, "due must not be negative");
    readonly TimeSpan _period = period > TimeSpan.Zero || period == Timeout.InfiniteTimeSpan
        ? period
        : throw new ArgumentOutOfRangeException(nameof(period), period, "period must be above zero, or infinite for a single tick");

    ITimer? _timer;
    TimeSpan _remaining;
    bool _isOver;

    public TimerTick Request => request;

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
            _timer = time.CreateTimer(_ => Elapse(tick), null, TakeWait(_due), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Schedules the next tick after the message's turn has ended.</summary>
    public void Again()
    {
        lock (_gate)
        {
            if (_isOver) return;
            if (_period == Timeout.InfiniteTimeSpan) _isOver = true;
            else _timer?.Change(TakeWait(_period), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Repeats a tick that has not run, a little later.</summary>
    public void Postpone()
    {
        lock (_gate)
            if (!_isOver) _timer?.Change(Postponement, Timeout.InfiniteTimeSpan);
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
