namespace ActorCluster.Membership;

/// <summary>A monotonic clock in milliseconds, for the pure state machines.</summary>
sealed class MonotonicClock(TimeProvider time)
{
    readonly long _start = time.GetTimestamp();

    public TimeProvider Time => time;

    public long NowMs => (long)time.GetElapsedTime(_start).TotalMilliseconds;
}
