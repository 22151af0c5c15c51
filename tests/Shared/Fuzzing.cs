namespace ActorCluster.Testing;

/// <summary>Controls fuzzing: a few fixed rounds by default, more with <c>FUZZ_SECONDS</c>, and different ones with <c>FUZZ_SEED</c>.</summary>
public static class Fuzzing
{
    public static Random NewRandom() => new(Sweep.Setting("FUZZ_SEED", 0));

    public static IEnumerable<int> Rounds(int atLeast)
    {
        var length = TimeSpan.FromSeconds(Sweep.Size("FUZZ_SECONDS", usual: 0, large: 60));
        var began = TimeProvider.System.GetTimestamp();
        for (var round = 0; round < atLeast || TimeProvider.System.GetElapsedTime(began) < length; round++) yield return round;
    }
}
