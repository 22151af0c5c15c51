namespace ActorCluster.Testing;

/// <summary>The trait that takes a slow test, class or assembly out of the shorter runs, as in <c>[Trait(Suite.Name, Suite.Full)]</c>.</summary>
public static class Suite
{
    public const string Name = nameof(Suite);

    /// <summary>The test runs in <c>.ci/run</c>, and not in the quick suite.</summary>
    public const string Full = nameof(Full);

    /// <summary>The test runs in the last part of <c>.ci/run</c>, which is named <c>long</c>, and not in the quick suite.</summary>
    public const string Long = nameof(Long);
}
