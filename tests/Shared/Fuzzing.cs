using System.Globalization;

namespace ActorCluster.Testing;

/// <summary>Controls fuzzing: a few fixed rounds by default, more with <c>FUZZ_SECONDS</c>, and different ones with <c>FUZZ_SEED</c>.</summary>
public static class Fuzzing
{
    public static Random NewRandom() => new(Number("FUZZ_SEED"));

    public static IEnumerable<int> Rounds(int atLeast)
    {
        var (began, length) = (TimeProvider.System.GetTimestamp(), TimeSpan.FromSeconds(Number("FUZZ_SECONDS")));
        for (var round = 0; round < atLeast || TimeProvider.System.GetElapsedTime(began) < length; round++) yield return round;
    }

    static int Number(string variable) => int.Parse(Environment.GetEnvironmentVariable(variable) ?? "0", CultureInfo.InvariantCulture);
}
