namespace ActorCluster.Tests.Upgrades;

/// <summary>Runs like the system's clock, but starts at another time.</summary>
sealed class ShiftedTime(DateTimeOffset start) : TimeProvider
{
    readonly TimeSpan _shift = start - System.GetUtcNow();

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + _shift;
}
