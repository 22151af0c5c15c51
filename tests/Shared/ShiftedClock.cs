namespace ActorCluster.Testing;

/// <summary>
/// A system clock with an adjustable offset. A partition's time never falls, so a write at a shifted time leaves one partition ahead of the others.
/// </summary>
public sealed class ShiftedClock : TimeProvider
{
    long _ticks;

    public ulong NowMs => (ulong)GetUtcNow().ToUnixTimeMilliseconds();

    public void Shift(TimeSpan by) => Interlocked.Add(ref _ticks, by.Ticks);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref _ticks));
}
