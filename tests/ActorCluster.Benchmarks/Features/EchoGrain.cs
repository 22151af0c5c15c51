using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Returns its argument, so that a call costs little more than its transport.</summary>
public interface IEcho : IGrain
{
    [ReadOnly]
    Task<string> Repeat(string text);
}

public sealed class EchoState;

public sealed class EchoGrain : Grain<EchoState>, IEcho
{
    public Task<string> Repeat(string text) => Task.FromResult(text);
}
