using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cluster.Tests.Rules;

public interface IBlockingCaller : IGrain
{
    Task<int> CountDown(int steps);
}

/// <summary>A handler's calls leave when it awaits, and also when it blocks on them.</summary>
public sealed class BlockingCallTests
{
    [Fact]
    public async Task A_handler_can_block_on_a_call_to_another_grain()
    {
        await using var app = await TestApplication.Of(services => services.AddGrain<BlockingCallerGrain>()).StartAsync();
        Assert.Equal(3, await app.Grains.BlockingCaller("first").CountDown(3));
    }

    sealed class BlockingCallerGrain : ReplicatedGrain<Empty>, IBlockingCaller
    {
        public Task<int> CountDown(int steps) => Task.FromResult(steps == 0 ? 0 : 1 + Grains.BlockingCaller($"{steps}").CountDown(steps - 1).Result);
    }
}
