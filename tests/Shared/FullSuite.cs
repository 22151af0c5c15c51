namespace ActorCluster.Testing;

/// <summary>The form of the test suite that <c>.ci/run</c> and <c>.ci/long</c> run, after they have installed its tools.</summary>
public static class FullSuite
{
    public const string Variable = "FULL_SUITE";

    public static bool IsRunning => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 };

    /// <summary>Gets whether a test whose tool is missing must fail instead of being skipped.</summary>
    public static bool RequiresTools => IsRunning;
}
