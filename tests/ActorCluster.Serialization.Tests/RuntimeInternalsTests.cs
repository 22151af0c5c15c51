namespace ActorCluster.Serialization.Tests;

public sealed class RuntimeInternalsTests
{
    [Fact]
    public void This_runtime_has_the_known_types_of_runtime_async() => Assert.Null(RuntimeInternals.CheckRuntimeAsync());
}
