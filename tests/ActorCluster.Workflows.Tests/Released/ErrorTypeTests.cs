using ActorCluster.Workflows.Wire;

namespace ActorCluster.Workflows.Tests.Released;

/// <summary>A history names the assembly of each exception that a step has thrown.</summary>
public sealed class ErrorTypeTests
{
    /// <summary>Up to release 0.7.0, the assembly of ActorCluster.Server had the name ActorCluster. This is its only exception.</summary>
    [Fact]
    public void An_exception_of_a_renamed_assembly_is_still_recognized()
    {
        const string Name = "ActorCluster.ActorClusterOptionsException";
        var stored = new Error { Types_ = { Name }, QualifiedTypes = { $"{Name}, ActorCluster" } };

        Assert.True(ErrorTypes.Includes(stored, typeof(ActorClusterOptionsException)));
        Assert.False(ErrorTypes.Includes(stored, typeof(InvalidOperationException)));
    }
}
