namespace ActorCluster.Simulation.Grains;

/// <summary>Exposes virtual time as a <see cref="TimeProvider"/>.</summary>
/// <param name="start">The wall-clock time at which virtual time begins.</param>
/// <param name="nowMicros">Returns the virtual time.</param>
/// <param name="after">Schedules an action after a virtual delay, in microseconds.</param>
sealed class SimTime(DateTimeOffset start, Func<long> nowMicros, Action<long, Action> after) : TimeProvider
{
    static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    int _ofHandlers;
    int _ofApplication;

    /// <summary>The default wall-clock time at which virtual time begins.</summary>
    public static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The number of timers that handlers wait for, directly or through their calls.</summary>
    public int OfHandlers => Volatile.Read(ref _ofHandlers);

    /// <summary>The same clock for partition callers, whose timers count as those of handlers.</summary>
    public TimeProvider ForCalls => new View(this, isOfCalls: true);

    /// <summary>The same clock for the application's code.</summary>
    public TimeProvider ForApplication => field ??= new View(this, isOfCalls: false);

    /// <summary>Whether all timers that are set belong to the node's own maintenance.</summary>
    public bool HasOnlyMaintenance => OfHandlers == 0 && Volatile.Read(ref _ofApplication) == 0;

    public override long TimestampFrequency => 1_000_000;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <summary>Returns by how much the wall clock is wrong. Timers and timestamps are not affected.</summary>
    public Func<TimeSpan> WallError { get; init; } = static () => TimeSpan.Zero;

    public override DateTimeOffset GetUtcNow() => start.AddMicroseconds(nowMicros()) + WallError();

    public override long GetTimestamp() => nowMicros();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Start(new Timer(this, callback, state, IsInTurn, isOfApplication: false), dueTime, period);

    static bool IsInTurn => ActorCluster.Grains.Turn.Current is not null;

    static Timer Start(Timer timer, TimeSpan dueTime, TimeSpan period)
    {
        timer.Change(dueTime, period);
        return timer;
    }

    sealed class View(SimTime time, bool isOfCalls) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => time.LocalTimeZone;

        public override long TimestampFrequency => time.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override long GetTimestamp() => time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            Start(new Timer(time, callback, state, isOfHandler: isOfCalls || IsInTurn, isOfApplication: true), dueTime, period);
    }

    sealed class Timer(SimTime time, TimerCallback callback, object? state, bool isOfHandler, bool isOfApplication) : ITimer
    {
        readonly Lock _gate = new();
        TimeSpan _period;
        int _setting;
        bool _isSet;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            // A real timer has the same limit, which a simulation must not hide from the runtime.
            if (!isOfApplication) ArgumentOutOfRangeException.ThrowIfGreaterThan(Math.Max(dueTime.Ticks, period.Ticks), LongestWait.Ticks);
            int setting;
            lock (_gate)
            {
                setting = ++_setting;
                _period = period;
                Set(dueTime != Timeout.InfiniteTimeSpan);
            }

            if (dueTime != Timeout.InfiniteTimeSpan) time.Due(dueTime, () => Fire(setting));
            return true;
        }

        public void Dispose() => Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        void Fire(int setting)
        {
            lock (_gate)
            {
                if (setting != _setting) return;
                var isOver = _period == Timeout.InfiniteTimeSpan || _period == TimeSpan.Zero;
                Set(!isOver);
                if (!isOver) time.Due(_period, () => Fire(setting));
            }

            callback(state);
        }

        void Set(bool isSet)
        {
            if (isOfHandler && isSet != _isSet) Interlocked.Add(ref time._ofHandlers, isSet ? 1 : -1);
            if (isOfApplication && isSet != _isSet) Interlocked.Add(ref time._ofApplication, isSet ? 1 : -1);
            _isSet = isSet;
        }
    }

    void Due(TimeSpan delay, Action action) => after((long)Math.Ceiling(delay.TotalMicroseconds), action);
}
