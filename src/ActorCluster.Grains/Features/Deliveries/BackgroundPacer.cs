namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>What a node that runs grain code reports before it gets more background calls.</summary>
/// <param name="Lag">How long grain code waits for a thread.</param>
/// <param name="IsMemoryShort">Whether the node is low on memory.</param>
readonly record struct HostCredit(TimeSpan Lag, bool IsMemoryShort);

/// <summary>
/// Starts background calls only as fast as the threads of their hosts keep up, so that callers do not queue behind them. A few always run. More start
/// in rounds, whose size follows how long grain code waits for a thread, so handlers that only await do not limit each other. It is thread-safe.
/// </summary>
/// <param name="schedule">Queues code on this node.</param>
/// <param name="time">The clock.</param>
sealed class BackgroundPacer(Action<Action> schedule, TimeProvider time)
{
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

    /// <summary>Gets how many calls run without waiting for a round.</summary>
    public int AlwaysRunning { get; init; } = 32;

    /// <summary>Gets the function that asks another node for its credit, or null if the calls run on this node. It must not throw.</summary>
    public Func<Task<HostCredit>>? AskHostAsync { get; init; }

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
        if (AskHostAsync is null) schedule(() => RunRound(new(Lag: time.GetElapsedTime(began) - Interval, IsMemoryShort: false)));
        else RunRound(await AskHostAsync().ConfigureAwait(false));
    }

    void RunRound(HostCredit credit)
    {
        lock (_gate)
        {
            _roundSize = credit.IsMemoryShort || credit.Lag > MaxLag
                ? Math.Max(1, _roundSize / 2)
                : Math.Min(LargestRound, _roundSize + RoundGrowth);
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
