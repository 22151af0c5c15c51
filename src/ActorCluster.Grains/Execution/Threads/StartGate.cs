namespace ActorCluster.Grains.Execution;

/// <summary>
/// Starts new calls only as fast as others finish, once a node's threads have fallen behind. Code up to a first await is usually quick, so the node
/// would otherwise start all waiting calls, and finish none in time. Calls wait here in order, without a thread. This class is thread-safe.
/// </summary>
sealed class StartGate(NodeContext node)
{
    /// <summary>The gate opens after this many checks in a row have found no waiting call.</summary>
    const int ChecksUntilOpen = 10;

    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    readonly Lock _lock = new();
    readonly Queue<Start> _waiting = new();

    /// <summary>It is null while the gate is open.</summary>
    volatile Saturation? _saturation;

    /// <summary>Closes the gate if the threads are behind, and returns whether it is closed.</summary>
    public bool CloseIfBehind()
    {
        if (_saturation is not null) return true;
        if (!node.Scheduler.IsBehind()) return false;
        lock (_lock) Close();
        return true;
    }

    /// <summary>Schedules a work item when its call may start, or when it is too late for that.</summary>
    /// <param name="call">The call.</param>
    /// <param name="sinceMs">When it began to wait for a thread.</param>
    /// <param name="run">The work item.</param>
    public void Add(Invocation call, long sinceMs, Action run)
    {
        lock (_lock)
        {
            _waiting.Enqueue(new Start(call, sinceMs, run));
            Release(Close());
        }
    }

    Saturation Close()
    {
        if (_saturation is { } current) return current;
        var saturation = _saturation = new Saturation();
        CheckLater(saturation, quietChecks: 0);
        return saturation;
    }

    void Release(Saturation saturation)
    {
        while (_waiting.TryPeek(out var next))
        {
            var (call, nowMs) = (next.Call, node.NowMs);
            call.IsShed = call.RemainingMs(nowMs) is { } remainingMs && saturation.Rejects(nowMs - next.SinceMs, remainingMs);

            // A call that will not run needs its thread only for the rejection.
            var runs = call is { Phase: CallPhase.Queued, IsShed: false };
            if (runs && !saturation.TryEnter()) return;
            _waiting.Dequeue();
            node.Scheduler.Schedule(next.Run);
            if (runs) LeaveAfter(call, saturation);
        }
    }

    void LeaveAfter(Invocation call, Saturation saturation) => _ = call.HandlerEndedAsync().ContinueWith(
        _ =>
        {
            lock (_lock)
            {
                saturation.Leave();
                if (saturation == _saturation) Release(saturation);
            }
        },
        CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    void CheckLater(Saturation saturation, int quietChecks) => node.After(CheckInterval, () =>
    {
        var queuedMs = node.NowMs;
        node.Scheduler.Schedule(() => Check(saturation, node.NowMs - queuedMs, quietChecks));
    });

    void Check(Saturation saturation, long waitMs, int quietChecks)
    {
        lock (_lock)
        {
            quietChecks = _waiting.Count > 0 ? 0 : quietChecks + 1;
            if (quietChecks >= ChecksUntilOpen)
            {
                _saturation = null;
                _waiting.TrimExcess();
                return;
            }

            saturation.Adjust(waitMs);
            Release(saturation);
            CheckLater(saturation, quietChecks);
        }
    }

    readonly record struct Start(Invocation Call, long SinceMs, Action Run);
}
