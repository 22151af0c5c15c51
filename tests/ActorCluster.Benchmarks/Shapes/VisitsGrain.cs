using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>A counter that exists only in memory.</summary>
public interface IVisits : IGrain
{
    Task<long> Add(long amount);
}

/// <summary>The same counter without the quorum check.</summary>
public interface IUncheckedVisits : IGrain
{
    Task<long> Add(long amount);
}

public sealed class VisitsGrain : InMemoryGrain, IVisits
{
    long _value;

    public Task<long> Add(long amount) => Task.FromResult(_value += amount);
}

[SkipQuorumCheck]
public sealed class UncheckedVisitsGrain : InMemoryGrain, IUncheckedVisits
{
    long _value;

    public Task<long> Add(long amount) => Task.FromResult(_value += amount);
}
