namespace ActorCluster.Benchmarks.Calls;

/// <summary>Ends a benchmark whose result is wrong.</summary>
static class Expect
{
    public static void Equal<T>(string what, T expected, T actual)
    {
        if (!EqualityComparer<T>.Default.Equals(expected, actual)) throw new InvalidOperationException($"{what} is {actual}; expected {expected}.");
    }
}
