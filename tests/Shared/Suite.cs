namespace ActorCluster.Testing;

/// <summary>The trait that takes a slow test or class out of the quick suite, as in <c>[Trait(Suite.Name, Suite.Full)]</c>.</summary>
public static class Suite
{
    public const string Name = nameof(Suite);

    /// <summary>The test runs in <c>.ci/run</c>, and not in the quick suite.</summary>
    public const string Full = nameof(Full);
}
