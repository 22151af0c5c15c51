namespace ActorCluster.Grains.Turns;

/// <summary>
/// The context of a method that spans several turns: a reentrant method or an iterator. It queues each continuation until a turn runs it. This class
/// is thread-safe.
/// </summary>
sealed class ContinuationQueue : GrainContext
{
    readonly Queue<(SendOrPostCallback Code, object? State)> _queue = new();
    Action? _notify;

    public bool HasWork
    {
        get
        {
            lock (_queue) return _queue.Count > 0;
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        Action? notify;
        lock (_queue)
        {
            _queue.Enqueue((d, state));
            notify = _notify;
            _notify = null;
        }

        notify?.Invoke();
    }

    /// <summary>Calls a function once, as soon as the queue has work. It replaces an earlier function that still waits.</summary>
    public void WhenReady(Action notify)
    {
        lock (_queue)
        {
            _notify = _queue.Count == 0 ? notify : null;
            if (_notify is not null) return;
        }

        notify();
    }

    /// <summary>Runs the oldest continuation, and returns false if there is none.</summary>
    public bool TryRunNext()
    {
        (SendOrPostCallback Code, object? State) next;
        lock (_queue)
        {
            if (!_queue.TryDequeue(out next)) return false;
        }

        Run(next.Code, next.State);
        return true;
    }

    /// <summary>Schedules all further continuations outside any turn, so that <c>finally</c> blocks still release what they hold.</summary>
    public void Detach(Action<Action> schedule) => WhenReady(() => schedule(() =>
    {
        try
        {
            TryRunNext();
        }
        finally
        {
            Detach(schedule);
        }
    }));
}
