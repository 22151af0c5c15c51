using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>Computes call timeouts, that is, how long a caller waits.</summary>
/// <param name="DefaultTimeout">The default timeout, for messages that specify none.</param>
/// <param name="Time">The node's clock.</param>
readonly record struct CallTimeouts(TimeSpan DefaultTimeout, TimeProvider Time)
{
    /// <summary>The maximum duration of a transaction, and of the time that a caller can request.</summary>
    public static readonly TimeSpan Longest = GrainLimits.LongestCall;

    /// <summary>Returns the time after which the caller stops waiting at the latest, or null if the call states none.</summary>
    public static uint? StatedMsOf(GrainCall call) => (call.PatienceMs, call.AwaitedMs) switch
    {
        (0, 0) => null,
        (0, _) or (_, 0) => Math.Max(call.PatienceMs, call.AwaitedMs),
        _ => Math.Min(call.PatienceMs, call.AwaitedMs),
    };

    /// <summary>How long the caller waits for the response to this attempt before it sends the next one.</summary>
    TimeSpan OfAttempt(GrainCall? call)
    {
        if (call is { TimeLeftMs: > 0 }) return TimeSpan.FromMilliseconds(Math.Min(call.TimeLeftMs, 60_000));
        if (call is not { DeadlineUnixMs: > 0 }) return DefaultTimeout;
        return TimeSpan.FromMilliseconds(Math.Clamp((double)call.DeadlineUnixMs - Time.GetUtcNow().ToUnixTimeMilliseconds(), 1, 60_000));
    }

    /// <summary>How long the caller waits for any response. A caller that states no time shows by its retries that it still waits.</summary>
    public TimeSpan Of(GrainCall? call)
    {
        if (call is { PatienceMs: > 0 }) return TimeSpan.FromMilliseconds(Math.Min(call.PatienceMs, Longest.TotalMilliseconds));
        var attempt = OfAttempt(call);
        if (call is not { TimeLeftMs: > 0, Session: not null }) return attempt;
        // The next attempt may be late on a busy machine. A caller that stops waiting sends a cancellation.
        return attempt * 2 > DefaultTimeout ? attempt * 2 : DefaultTimeout;
    }
}
