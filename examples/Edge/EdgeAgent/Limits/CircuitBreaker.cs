namespace EdgeAgent.Limits;

public enum BreakerState
{
    Closed,
    Open,
    HalfOpen,
}

/// <summary>
/// Stops requests to a failing function. The breaker opens when at least <see cref="FewestFailures"/>, and at least half, of the last
/// <see cref="Window"/> calls failed. After <see cref="OpenFor"/>, it allows one trial call.
/// </summary>
public sealed class CircuitBreaker
{
    public const int Window = 20;
    public const int FewestFailures = 5;
    public static readonly TimeSpan OpenFor = TimeSpan.FromSeconds(10);

    readonly Queue<bool> _failed = new();
    int _failures;
    DateTimeOffset _opened;

    public BreakerState State { get; private set; }

    /// <summary>Returns how long a rejected caller should wait before retrying.</summary>
    public TimeSpan RetryAfter(DateTimeOffset now) =>
        State == BreakerState.Open && _opened + OpenFor > now ? _opened + OpenFor - now : TimeSpan.FromSeconds(1);

    /// <returns>Whether the call may proceed. If so, the caller must call <see cref="Report"/> afterward.</returns>
    public bool TryEnter(DateTimeOffset now)
    {
        if (State == BreakerState.Closed) return true;
        // A trial call may never report back, so another one is allowed after the same interval.
        if (now - _opened < OpenFor) return false;
        (State, _opened) = (BreakerState.HalfOpen, now);
        return true;
    }

    /// <returns>Whether this report opened the breaker.</returns>
    public bool Report(bool failed, DateTimeOffset now)
    {
        if (State == BreakerState.Open) return false;
        if (State == BreakerState.HalfOpen)
        {
            if (failed) return Open(now);
            Close();
            return false;
        }

        _failed.Enqueue(failed);
        if (failed) _failures++;
        if (_failed.Count > Window && _failed.Dequeue()) _failures--;
        return _failures >= FewestFailures && _failures * 2 >= _failed.Count && Open(now);
    }

    bool Open(DateTimeOffset now)
    {
        (State, _opened) = (BreakerState.Open, now);
        return true;
    }

    void Close()
    {
        State = BreakerState.Closed;
        _failed.Clear();
        _failures = 0;
    }
}
