namespace ActorCluster.Keyspace;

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

    /// <summary>Closes the gate for an owner, unless it is closed already. It does not wait for writes in flight.</summary>
    public bool TryClose(ulong owner, ulong term, TimeSpan longest, bool isSingleThreaded)
    {
        var hold = new Hold(isSingleThreaded) { Owner = owner, Term = term };
        if (Interlocked.CompareExchange(ref _hold, hold, null) is not null) return false;
        hold.Timer = time.CreateTimer(_ => Open(hold), null, longest < LongestHold ? longest : LongestHold, Timeout.InfiniteTimeSpan);
        return true;
    }

    /// <summary>Opens the gate if an owner has kept it closed until now.</summary>
    /// <returns>The term in which the owner closed it, or null if it has been open since.</returns>
    public ulong? Release(ulong owner)
    {
        if (_hold is not { } hold || hold.Owner != owner) return null;
        Open(hold);
        return hold.Term;
    }

    public void Open()
    {
        if (_hold is { } hold) Open(hold);
    }

    void Open(Hold hold)
    {
        Interlocked.CompareExchange(ref _hold, null, hold);
        hold.Timer?.Dispose();
        // A simulation has no thread pool, so its writes resume in a step of their own.
        if (hold.IsSingleThreaded) time.CreateTimer(_ => hold.Opened.TrySetResult(), null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        else hold.Opened.TrySetResult();
    }

    sealed class Hold(bool isSingleThreaded = false)
    {
        public bool IsSingleThreaded { get; } = isSingleThreaded;

        public TaskCompletionSource Empty { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Opened { get; } =
            new(isSingleThreaded ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

        public ulong? Owner { get; init; }

        public ulong Term { get; init; }

        public ITimer? Timer { get; set; }
    }
}
