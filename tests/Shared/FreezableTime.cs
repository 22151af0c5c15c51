namespace ActorCluster.Testing;

/// <summary>The system clock, which a test can freeze. When it thaws, it catches up, and each timer that became due fires once.</summary>
public sealed class FreezableTime : TimeProvider
{
    readonly Lock _gate = new();
    readonly HashSet<Timer> _due = [];
    volatile Moment? _frozenAt;

    public override long GetTimestamp()
    {
        // The lock keeps a concurrent freeze from setting the clock back.
        lock (_gate) return _frozenAt?.Timestamp ?? System.GetTimestamp();
    }

    public override DateTimeOffset GetUtcNow() => _frozenAt?.UtcNow ?? System.GetUtcNow();

    public void Freeze()
    {
        lock (_gate) _frozenAt ??= new(System.GetTimestamp(), System.GetUtcNow());
    }

    public void Thaw()
    {
        lock (_gate)
        {
            _frozenAt = null;
            foreach (var timer in _due) ThreadPool.UnsafeQueueUserWorkItem(static due => due.Fire(), timer, preferLocal: false);
            _due.Clear();
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    sealed record Moment(long Timestamp, DateTimeOffset UtcNow);

    sealed class Timer : ITimer
    {
        readonly FreezableTime _time;
        readonly TimerCallback _callback;
        readonly object? _state;
        readonly ITimer _real;

        public Timer(FreezableTime time, TimerCallback callback, object? state)
        {
            (_time, _callback, _state) = (time, callback, state);
            _real = System.CreateTimer(static timer => ((Timer)timer!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void Fire()
        {
            lock (_time._gate)
            {
                if (_time._frozenAt is not null)
                {
                    _time._due.Add(this);
                    return;
                }
            }

            _callback(_state);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_time._gate) _time._due.Remove(this);
            return _real.Change(dueTime, period);
        }

        public void Dispose()
        {
            _real.Dispose();
            lock (_time._gate) _time._due.Remove(this);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
