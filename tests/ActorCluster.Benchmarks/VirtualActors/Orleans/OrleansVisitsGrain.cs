using Orleans;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>A counter that exists only in memory.</summary>
public interface IOrleansVisits : global::Orleans.IGrainWithStringKey
{
    Task<long> Add(long amount);
}

public sealed class OrleansVisitsGrain : Grain, IOrleansVisits
{
    long _value;

    public Task<long> Add(long amount) => Task.FromResult(_value += amount);
}
