using System.Globalization;

namespace ActorCluster.Testing;

/// <summary>Determines how many seeds a randomized test runs.</summary>
public static class Sweep
{
    /// <summary>Returns the number in <c>TEST_SEEDS</c>, which <c>.ci/long</c> sets, or else the test's own number.</summary>
    /// <param name="usual">The number in <c>.ci/run</c>.</param>
    /// <param name="quick">A smaller number for runs outside the full suite, if the test's checks of its coverage allow one.</param>
    public static int Seeds(int usual, int? quick = null) => Setting("TEST_SEEDS", FullSuite.IsRunning ? usual : quick ?? usual);

    /// <summary>Returns the number in an environment variable, or the usual one if the variable is not set.</summary>
    public static int Setting(string variable, int usual) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;
}
