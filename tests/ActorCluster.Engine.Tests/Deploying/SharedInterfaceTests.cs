using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Deploying;

public sealed class SharedInterfaceTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_kind_on_another_node_takes_precedence_over_a_local_class_that_inherits_its_interface(int host) => GrainSimulation.Run(
        1,
        _ => new GrainKinds().Add<DimmerGrain>("dimmer"),
        async cluster =>
        {
            await cluster.DeployAsync(host, (_, _) => new GrainKinds().Add<BulbGrain>("bulb"));
            for (var i = 0; i < 8; i++) Assert.Equal("bulb", await cluster.Client().Bulb($"{i}").Describe());
        },
        new GrainSimulationOptions { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true });
}

public interface IBulb : IGrain
{
    Task<string> Describe();
}

public interface IDimmer : IBulb;

public sealed record BulbState;

public sealed class BulbGrain : Grain<BulbState>, IBulb
{
    public Task<string> Describe() => Task.FromResult("bulb");
}

public sealed class DimmerGrain : Grain<BulbState>, IDimmer
{
    public Task<string> Describe() => Task.FromResult("dimmer");
}
