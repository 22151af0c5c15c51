using System.Globalization;

namespace ActorCluster.Testing;

/// <summary>Determines the size of a test: a usual one that always runs, and a large one for <c>.ci/long</c>.</summary>
public static class Sweep
{
    /// <summary>Gets whether <c>LARGE_SWEEPS</c> is set.</summary>
    public static bool IsLarge => Environment.GetEnvironmentVariable("LARGE_SWEEPS") is { Length: > 0 };

    /// <summary>Returns the number of seeds of a randomized test. <c>TEST_SEEDS</c> overrides it.</summary>
    /// <param name="usual">The number in <c>.ci/run</c>.</param>
    /// <param name="large">The number in <c>.ci/long</c>.</param>
    /// <param name="quick">A smaller number for runs outside the full suite, if the test's checks of its coverage allow one.</param>
    public static int Seeds(int usual, int large, int? quick = null) => Size("TEST_SEEDS", FullSuite.IsRunning ? usual : quick ?? usual, large);

    /// <summary>Returns the usual or the large size. The environment variable overrides both.</summary>
    public static int Size(string variable, int usual, int large) => Setting(variable, IsLarge ? large : usual);

    /// <summary>Returns the number in an environment variable, or the usual one if the variable is not set.</summary>
    public static int Setting(string variable, int usual) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;
}
