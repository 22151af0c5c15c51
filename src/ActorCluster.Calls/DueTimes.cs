namespace ActorCluster.Calls;

/// <summary>
/// Computes the due times of reminders without overflows. Applications write <see cref="TimeSpan.MaxValue"/> for "never", so a time beyond the
/// calendar becomes its last millisecond.
/// </summary>
static class DueTimes
{
    /// <summary>The end of the year 9999, in milliseconds since 1970.</summary>
    public static readonly ulong LastMs = (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Converts a stored due time, which can be beyond <see cref="LastMs"/> if release 0.4.0 or an earlier one computed it.</summary>
    public static DateTimeOffset Of(ulong dueMs) => DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(dueMs, LastMs));

    /// <summary>Returns the time after a delay. A negative delay counts as zero.</summary>
    public static DateTimeOffset After(DateTimeOffset now, TimeSpan delay)
    {
        if (delay < TimeSpan.Zero) return now;
        return delay < DateTimeOffset.MaxValue - now ? now.ToUniversalTime() + delay : DateTimeOffset.MaxValue;
    }
}
