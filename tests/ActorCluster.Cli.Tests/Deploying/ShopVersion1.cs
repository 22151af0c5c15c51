using ActorCluster.Grains;

namespace ActorCluster.Cli.Tests.Deploying.Version1;

public interface ITrolley : IGrain
{
    Task<int> Add(int count);
}

public interface IPricer : IGrain
{
    Task<int> Net(int price);
}

public sealed class TrolleyState
{
    public int Count { get; set; }
}

public sealed class TrolleyGrain : Grain<TrolleyState>, ITrolley
{
    public Task<int> Add(int count) => Task.FromResult(State.Count += count);
}

public sealed class PricerGrain : Grain<TrolleyState>, IPricer
{
    public Task<int> Net(int price) => Task.FromResult(price);
}
