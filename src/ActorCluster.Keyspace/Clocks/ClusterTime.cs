using System.Runtime.CompilerServices;

namespace ActorCluster.Keyspace;

/// <summary>
/// The date that all features of a node use. It is the machine's wall clock while that agrees with the cluster. Otherwise, it continues from the last
/// agreed time by the monotonic clock, so a jump has no effect even before <see cref="ClusterClock"/> has noticed it. This class is thread-safe.
/// </summary>
sealed class ClusterTime(TimeProvider machine) : TimeProvider
{
    readonly long _start = machine.GetTimestamp();
    volatile StrongBox<long>? _agreedStartMs;

    /// <summary>Gets the monotonic time. A clock is described by the date that it gives to the start of this time.</summary>
    public long ElapsedMs => (long)machine.GetElapsedTime(_start).TotalMilliseconds;

    public long MachineMs => machine.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets or sets the date of the start according to the cluster, or null to follow the machine.</summary>
    public long? AgreedStartMs
    {
        get => _agreedStartMs?.Value;
        set => _agreedStartMs = value is { } ms ? new(ms) : null;
    }

    public override long TimestampFrequency => machine.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => machine.LocalTimeZone;

    public override DateTimeOffset GetUtcNow()
    {
        var now = machine.GetUtcNow();
        if (AgreedStartMs + ElapsedMs is not { } agreedMs) return now;
        return ClockAgreement.Agree(now.ToUnixTimeMilliseconds(), agreedMs) ? now : DateTimeOffset.FromUnixTimeMilliseconds(agreedMs);
    }

    public override long GetTimestamp() => machine.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        machine.CreateTimer(callback, state, dueTime, period);
}
