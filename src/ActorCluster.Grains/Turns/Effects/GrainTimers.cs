namespace ActorCluster.Grains.Turns;

/// <summary>The timers of one activation, including those that the grain's constructor adds. This class is thread-safe.</summary>
sealed class GrainTimers
{
    /// <summary>Allocated lazily, because there are many idle grains and few of them have timers.</summary>
    List<GrainTimer>? _timers;

    Action<GrainTimer>? _start;
    Func<bool>? _isKeptLoaded;
    volatile bool _hasEnded;

    /// <summary>Whether the activation has ended.</summary>
    public bool HaveEnded => _hasEnded;

    /// <summary>Whether the time that <see cref="KeepLoaded"/> has set is still running.</summary>
    public bool IsKeptLoaded => _isKeptLoaded?.Invoke() == true;

    /// <summary>Whether any timer keeps the grain loaded.</summary>
    public bool HasKeepAliveTimer
    {
        get
        {
            lock (this) return _timers?.Exists(t => t.KeepsLoaded) ?? false;
        }
    }

    public bool HasAny
    {
        get
        {
            lock (this) return _timers?.Exists(t => !t.IsOver) ?? false;
        }
    }

    public void KeepLoaded(TimeProvider time, TimeSpan delay)
    {
        var began = time.GetTimestamp();
        _isKeptLoaded = () => time.GetElapsedTime(began) < delay;
    }

    public void Add(GrainTimer timer)
    {
        lock (this)
        {
            _timers ??= [];
            _timers.RemoveAll(t => t.IsOver);
            _timers.Add(timer);
            if (_hasEnded) timer.Dispose();
            else _start?.Invoke(timer);
        }
    }

    /// <summary>Starts the timers that the constructor added, now that the activation is running.</summary>
    public void Start(Action<GrainTimer> start)
    {
        lock (this)
        {
            _start = start;
            _timers?.ForEach(start);
        }
    }

    public void Stop()
    {
        lock (this)
        {
            _hasEnded = true;
            _timers?.ForEach(timer => timer.Dispose());
            _timers = null;
        }
    }
}
