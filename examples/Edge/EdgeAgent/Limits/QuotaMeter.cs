using Edge.Contracts;

namespace EdgeAgent.Limits;

/// <summary>Tracks a function's quota usage on this node.</summary>
/// <param name="use">The day's usage from before the agent started, or null if there is none.</param>
public sealed class QuotaMeter(DayUse? use = null)
{
    /// <summary>
    /// Call counts for the last 60 whole seconds plus the current one, so that no 60-second window exceeds the quota, wherever it starts.
    /// </summary>
    readonly int[] _calls = new int[61];
    long _second;
    int _inMinute;

    public int Running { get; private set; }

    public DayUse Use { get; private set; } = use ?? new DayUse(default, TimeSpan.Zero);

    /// <returns>The reason for rejection, or null if the call may run. In that case the caller must call <see cref="Leave"/> afterward.</returns>
    public QuotaRefusal? TryEnter(FunctionQuota quota, DateTimeOffset now)
    {
        Advance(now);
        if (Running >= quota.Concurrent) return new($"the quota of {quota.Concurrent} concurrent requests is exhausted", TimeSpan.FromSeconds(1));
        if (_inMinute >= quota.PerMinute) return new($"the quota of {quota.PerMinute} requests per minute is exhausted", UntilSecondsPass());
        if (Use.Ran >= TimeSpan.FromSeconds(quota.CpuSecondsPerDay))
            return new($"the quota of {quota.CpuSecondsPerDay} CPU seconds per day is exhausted", UntilMidnight(now));
        Running++;
        _calls[_second % _calls.Length]++;
        _inMinute++;
        return null;
    }

    public void Leave(TimeSpan ran, DateTimeOffset now)
    {
        Advance(now);
        Running--;
        Use = Use with { Ran = Use.Ran + ran };
    }

    void Advance(DateTimeOffset now)
    {
        var (second, day) = (now.ToUnixTimeSeconds(), DateOnly.FromDateTime(now.UtcDateTime));
        for (var passed = Math.Min(second - _second, _calls.Length); passed > 0; passed--)
        {
            ref var oldest = ref _calls[(second - passed + 1) % _calls.Length];
            _inMinute -= oldest;
            oldest = 0;
        }

        _second = Math.Max(second, _second);
        if (day > Use.Day) Use = new DayUse(day, TimeSpan.Zero);
    }

    /// <summary>Returns the time until the oldest second that has calls leaves the window.</summary>
    TimeSpan UntilSecondsPass()
    {
        for (var wait = 1; wait < _calls.Length; wait++)
        {
            if (_calls[(_second + wait) % _calls.Length] > 0) return TimeSpan.FromSeconds(wait);
        }

        return TimeSpan.FromSeconds(_calls.Length);
    }

    static TimeSpan UntilMidnight(DateTimeOffset now) => now.UtcDateTime.Date.AddDays(1) - now.UtcDateTime;
}

/// <param name="Message">Describes the exhausted quota.</param>
/// <param name="RetryAfter">The time until quota may be available again.</param>
public sealed record QuotaRefusal(string Message, TimeSpan RetryAfter);

/// <summary>The processor time used on one day (UTC).</summary>
public sealed record DayUse(DateOnly Day, TimeSpan Ran);
