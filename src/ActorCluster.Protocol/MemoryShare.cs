namespace ActorCluster.Protocol;

/// <summary>A part of a <see cref="MemoryBudget"/>. Its use is either reserved and released, or measured. It is thread-safe.</summary>
/// <param name="content">What the share holds, as error messages name it.</param>
/// <param name="limit">The size in bytes.</param>
sealed class MemoryShare(string content, long limit)
{
    const int MaxWaiters = 16_384;

    readonly Lock _lock = new();
    readonly LinkedList<(long Bytes, TaskCompletionSource<bool> Granted)> _waiters = [];
    int _waiting;
    long _used;

    public long Limit => limit;

    /// <summary>Gets what an operator must do if a retry alone does not help, or null.</summary>
    internal string? Remedy { get; init; }

    public long Used => Volatile.Read(ref _used);

    /// <summary>Reserves bytes, which the caller releases with <see cref="Give"/>. Returns false, and reserves nothing, if they do not fit.</summary>
    public bool TryTake(long bytes)
    {
        for (var used = Used; used + bytes <= limit; used = Used)
            if (Interlocked.CompareExchange(ref _used, used + bytes, used) == used) return true;
        return false;
    }

    public void Give(long bytes)
    {
        Interlocked.Add(ref _used, -bytes);
        if (Volatile.Read(ref _waiting) > 0) GrantWaiters();
    }

    /// <summary>Sets the current use.</summary>
    public void Measured(long bytes) => Volatile.Write(ref _used, bytes);

    /// <summary>Returns the failure (NotExecuted) to report if the share is full, or null.</summary>
    public Failure? Full() => Used < limit ? null : Refusal();

    /// <summary>Returns the retryable failure that names this share and its limit.</summary>
    public Failure Refusal() => Failures.NotExecuted(
        ErrorCode.Overloaded,
        $"this node has no more memory for {content}: at most {limit} bytes" + (Remedy is null ? "" : $"; {Remedy}"));

    /// <summary>Returns the failure for a request that needs this many bytes in total. It is permanent if the whole share is too small.</summary>
    public Failure Refusal(long bytes) => bytes <= limit ? Refusal() : Failures.NotExecuted(
        ErrorCode.ValueTooLarge,
        $"the request needs at least {bytes} bytes of memory for {content}, but this node allows {limit}: "
        + "send or request less at a time, or give the node more memory");

    /// <summary>Waits for bytes, first come first served. Returns false if the wait is canceled or too many callers are waiting.</summary>
    internal async ValueTask<bool> TakeAsync(long bytes, CancellationToken ct)
    {
        if (Volatile.Read(ref _waiting) == 0 && TryTake(bytes)) return true;
        var granted = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<(long, TaskCompletionSource<bool>)> waiter;
        lock (_lock)
        {
            if (_waiters.Count == MaxWaiters) return false;
            waiter = _waiters.AddLast((bytes, granted));
            Interlocked.Increment(ref _waiting);
        }

        GrantWaiters(); // Bytes may have been released before the waiter was visible.
        using var registration = ct.Register(() =>
        {
            lock (_lock)
            {
                if (waiter.List is not null) Complete(waiter, isGranted: false);
            }

            GrantWaiters();
        });
        return await granted.Task.ConfigureAwait(false);
    }

    void GrantWaiters()
    {
        lock (_lock)
        {
            while (_waiters.First is { } first && TryTake(first.Value.Bytes)) Complete(first, isGranted: true);
        }
    }

    void Complete(LinkedListNode<(long Bytes, TaskCompletionSource<bool> Granted)> waiter, bool isGranted)
    {
        _waiters.Remove(waiter);
        Interlocked.Decrement(ref _waiting);
        waiter.Value.Granted.SetResult(isGranted);
    }
}
