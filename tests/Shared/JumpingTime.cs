namespace ActorCluster.Testing;

/// <summary>The system clock, which a test can advance. Timers that become due fire immediately.</summary>
public sealed class JumpingTime : TimeProvider
{
    readonly Lock _gate = new();
    readonly HashSet<Timer> _timers = [];
    long _ahead;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => System.GetElapsedTime(0).Ticks + Volatile.Read(ref _ahead);

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + TimeSpan.FromTicks(Volatile.Read(ref _ahead));

    public void Jump(TimeSpan by)
    {
        Interlocked.Add(ref _ahead, by.Ticks);
        Timer[] timers;
        lock (_gate) timers = [.. _timers];
        foreach (var timer in timers) timer.Look();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        lock (_gate) _timers.Add(timer);
        timer.Change(dueTime, period);
        return timer;
    }

    sealed class Timer : ITimer
    {
        readonly JumpingTime _time;
        readonly TimerCallback _callback;
        readonly object? _state;
        readonly ITimer _real;
        readonly Lock _gate = new();
        long? _at;
        TimeSpan _period;

        public Timer(JumpingTime time, TimerCallback callback, object? state)
        {
            (_time, _callback, _state) = (time, callback, state);
            _real = System.CreateTimer(static timer => ((Timer)timer!).Look(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                _period = period;
                return SetNext(dueTime);
            }
        }

        /// <summary>Fires the timer if it is due, on the thread pool as system timers do.</summary>
        public void Look()
        {
            lock (_gate)
            {
                if (_at is not { } at) return;
                var left = TimeSpan.FromTicks(at - _time.GetTimestamp());
                if (left > TimeSpan.Zero)
                {
                    SetNext(left);
                    return;
                }

                SetNext(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan);
            }

            ThreadPool.UnsafeQueueUserWorkItem(static timer => timer._callback(timer._state), this, preferLocal: false);
        }

        public void Dispose()
        {
            lock (_gate) _at = null;
            lock (_time._gate) _time._timers.Remove(this);
            _real.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        bool SetNext(TimeSpan dueTime)
        {
            _at = dueTime >= TimeSpan.Zero ? _time.GetTimestamp() + dueTime.Ticks : null;
            return _real.Change(dueTime >= TimeSpan.Zero ? dueTime + TimeSpan.FromMilliseconds(1) : dueTime, Timeout.InfiniteTimeSpan);
        }
    }
}
