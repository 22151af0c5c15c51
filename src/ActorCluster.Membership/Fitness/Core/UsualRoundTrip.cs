namespace ActorCluster.Membership;

/// <summary>Learns how long the round trips on one link take while it is good.</summary>
sealed class UsualRoundTrip
{
    /// <summary>A round trip is unusual if it exceeds the usual one by this factor.</summary>
    public const double SlowFactor = 4;

    const double SlowMs = 100;

    double? _ms;

    /// <summary>Gets the usual time, which is zero before the first round trip.</summary>
    public double Ms => _ms ?? 0;

    public bool IsUnusual(long tripMs) => tripMs > SlowMs && tripMs > SlowFactor * Ms;

    public void Learn(long tripMs)
    {
        _ms ??= tripMs;

        // The first round trips include connecting, so the usual time falls faster than it rises.
        if (!IsUnusual(tripMs)) _ms += (tripMs - Ms) / (tripMs < Ms ? 2 : 32);
    }
}
