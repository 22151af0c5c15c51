using Orleans;
using Orleans.Transactions.Abstractions;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>The account of the transactions benchmark, in Orleans.</summary>
public interface IOrleansPayer : global::Orleans.IGrainWithStringKey
{
    [global::Orleans.Transaction(global::Orleans.TransactionOption.CreateOrJoin)]
    Task<long> Add(long amount);

    [global::Orleans.Transaction(global::Orleans.TransactionOption.Create)]
    Task Pay(string to);

    [global::Orleans.Transaction(global::Orleans.TransactionOption.Create)]
    Task PayAll(string[] to);
}

[global::Orleans.Concurrency.Reentrant]
public sealed class OrleansPayerGrain([TransactionalState("balance", OrleansPayerGrain.Store)] ITransactionalState<CounterState> balance)
    : Grain, IOrleansPayer
{
    public const string Store = "transactions";

    public Task<long> Add(long amount) => balance.PerformUpdate(state => state.Value += amount);

    public async Task Pay(string to)
    {
        await Add(-1);
        await GrainFactory.GetGrain<IOrleansPayer>(to).Add(1);
    }

    public async Task PayAll(string[] to)
    {
        await Add(-to.Length);
        await Task.WhenAll(to.Select(account => GrainFactory.GetGrain<IOrleansPayer>(account).Add(1)));
    }
}
