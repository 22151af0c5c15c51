using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Reentrancy;

/// <summary>Awaits a slow service, and adds to a counter before and after that.</summary>
public interface IGateway : IGrain
{
    Task Exclusive(int before, int delayMs, int after);

    [Reentrant]
    Task Interleaved(int before, int delayMs, int after);

    [ReadOnly]
    Task<long> Total();
}

public sealed class GatewayGrain : Grain<TallyState>, IGateway
{
    public async Task Exclusive(int before, int delayMs, int after)
    {
        State.Value += before;
        await Task.Delay(delayMs);
        State.Value += after;
    }

    public Task Interleaved(int before, int delayMs, int after) => Exclusive(before, delayMs, after);

    public Task<long> Total() => Task.FromResult(State.Value);
}
