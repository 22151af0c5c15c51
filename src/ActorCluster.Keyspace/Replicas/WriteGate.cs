namespace ActorCluster.Keyspace.Actors;

/// <summary>
/// Blocks a partition's writes while a cluster-wide backup checkpoint is taken. In-flight writes continue and new ones wait. The gate reopens
/// automatically after <see cref="LongestHold"/>, because the caller that closed it may have failed. Thread-safe.
/// </summary>
sealed class WriteGate(TimeProvider time)
{
    public static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(2);

    volatile Hold? _hold;
    int _within;

    public async ValueTask EnterAsync(CancellationToken ct)
    {
        while (!TryEnter())
            if (_hold is { } hold) await hold.Opened.Task.WaitAsync(ct).ConfigureAwait(false);
    }

    public bool TryEnter()
    {
        Interlocked.Increment(ref _within);
        if (_hold is null) return true;
        Leave();
        return false;
    }

    public void Leave()
    {
        if (Interlocked.Decrement(ref _within) == 0) _hold?.Empty.TrySetResult();
    }

    /// <summary>Closes the gate and waits until no write is in flight.</summary>
    public async Task CloseAsync(CancellationToken ct)
    {
        Open();
        var hold = new Hold();
        _hold = hold;
        hold.Timer = time.CreateTimer(_ => Open(hold), null, LongestHold, Timeout.InfiniteTimeSpan);
        // A write that was counted before the gate closed and is still in flight sees the hold when it leaves.
        if (Volatile.Read(ref _within) == 0) return;
        await hold.Empty.Task.WaitAsync(ct).ConfigureAwait(false);
    }

    public void Open()
    {
        if (_hold is { } hold) Open(hold);
    }

    void Open(Hold hold)
    {
        Interlocked.CompareExchange(ref _hold, null, hold);
        hold.Timer?.Dispose();
        hold.Opened.TrySetResult();
    }

    sealed class Hold
    {
        public TaskCompletionSource Empty { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ITimer? Timer { get; set; }
    }
}
