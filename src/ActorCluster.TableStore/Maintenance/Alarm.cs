namespace ActorCluster.TableStore;

/// <summary>Signals when a partition's next maintenance is due. The thread that applies entries sets it, and it has a single waiter.</summary>
sealed class Alarm(TimeProvider time)
{
    /// <summary>The maximum wait before rechecking, because the clock may be adjusted meanwhile.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    readonly Lock _gate = new();
    TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    ulong _atMs = ulong.MaxValue;

    ulong NowMs => (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Schedules the alarm for a Unix time in milliseconds, unless it is already set earlier.</summary>
    public void Set(ulong atMs)
    {
        if (atMs >= Volatile.Read(ref _atMs)) return;
        lock (_gate)
        {
            if (atMs >= _atMs) return;
            _atMs = atMs;
            _changed.TrySetResult();
        }
    }

    /// <summary>Waits until the alarm is due and resets it. Also completes when the token is canceled.</summary>
    public async Task WaitAsync(CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            Task changed;
            TimeSpan wait;
            lock (_gate)
            {
                var now = NowMs;
                if (_atMs <= now)
                {
                    _atMs = ulong.MaxValue;
                    return;
                }

                if (_changed.Task.IsCompleted) _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                changed = _changed.Task;
                wait = _atMs == ulong.MaxValue
                    ? Timeout.InfiniteTimeSpan
                    : TimeSpan.FromMilliseconds(Math.Min(_atMs - now, LongestWait.TotalMilliseconds));
            }

            await changed.WaitAsync(wait, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
