namespace ActorCluster.Grains.Actors;

/// <summary>
/// Starts a node's background calls only as fast as its threads keep up, so that callers do not queue behind them. A few always run. More start in
/// rounds, whose size follows how long grain code waits for a thread, so handlers that only await do not limit each other. It is thread-safe.
/// </summary>
sealed class BackgroundPacer(Action<Action> schedule, TimeProvider time)
{
    const int AlwaysRunning = 32;
    const int RoundGrowth = 8;
    const int LargestRound = 256;

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    /// <summary>A round that is later than this shows that the threads are busy.</summary>
    static readonly TimeSpan MaxLag = TimeSpan.FromMilliseconds(30);

    readonly Lock _gate = new();
    readonly Queue<TaskCompletionSource> _waiting = new();
    int _running;
    int _roundSize;
    bool _hasRounds;

    public async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        await EnterAsync().ConfigureAwait(false);
        try
        {
            return await call().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                if (--_running < AlwaysRunning) Start(1);
            }
        }
    }

    Task EnterAsync()
    {
        lock (_gate)
        {
            if (_running < AlwaysRunning)
            {
                _running++;
                return Task.CompletedTask;
            }

            var turn = new TaskCompletionSource();
            _waiting.Enqueue(turn);
            if (!_hasRounds) _ = ScheduleRoundAsync();
            return turn.Task;
        }
    }

    async Task ScheduleRoundAsync()
    {
        _hasRounds = true;
        var began = time.GetTimestamp();
        await Task.Delay(Interval, time).ConfigureAwait(false);
        schedule(() => RunRound(lag: time.GetElapsedTime(began) - Interval));
    }

    void RunRound(TimeSpan lag)
    {
        lock (_gate)
        {
            _roundSize = lag > MaxLag ? Math.Max(1, _roundSize / 2) : Math.Min(LargestRound, _roundSize + RoundGrowth);
            Start(_roundSize);
            _hasRounds = false;
            if (_waiting.Count > 0) _ = ScheduleRoundAsync();
            else _roundSize = 0;
        }
    }

    void Start(int count)
    {
        for (; count > 0 && _waiting.TryDequeue(out var turn); count--)
        {
            _running++;
            schedule(turn.SetResult);
        }
    }
}
