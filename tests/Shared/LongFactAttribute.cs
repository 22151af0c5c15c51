namespace ActorCluster.Testing;

/// <summary>Marks a test that is too slow for regular runs. It runs only when an environment variable is set, as in <c>.ci/long</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LongFactAttribute : FactAttribute
{
    public LongFactAttribute(string variable)
    {
        if (Environment.GetEnvironmentVariable(variable) is null) Skip = $"runs with {variable}=1, as in .ci/long";
    }
}
