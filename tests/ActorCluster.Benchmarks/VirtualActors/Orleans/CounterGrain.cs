using Orleans;
using Orleans.Runtime;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>The same counter that our nodes have built in.</summary>
public interface ICounter : global::Orleans.IGrainWithStringKey
{
    Task<long> Add(long amount);

    Task<long> Get();
}

[GenerateSerializer]
public sealed class CounterState
{
    [Id(0)]
    public long Value { get; set; }
}

/// <summary>Writes its state before it replies, as a replicated grain does.</summary>
public sealed class CounterGrain([PersistentState("counter")] IPersistentState<CounterState> state) : Grain, ICounter
{
    public async Task<long> Add(long amount)
    {
        state.State.Value += amount;
        await state.WriteStateAsync();
        return state.State.Value;
    }

    public Task<long> Get() => Task.FromResult(state.State.Value);
}
