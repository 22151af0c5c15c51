using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Transactions;

/// <summary>An account that may be overdrawn.</summary>
public interface IPayer : IGrain
{
    Task<long> Add(long amount);

    [Transaction]
    Task Pay(string to);

    [Transaction]
    Task PayAll(string[] to);
}

public sealed class PayerGrain : Grain<TallyState>, IPayer
{
    public Task<long> Add(long amount) => Task.FromResult(State.Value += amount);

    public Task Pay(string to)
    {
        State.Value--;
        return Grains.Payer(to).Add(1);
    }

    public Task PayAll(string[] to)
    {
        State.Value -= to.Length;
        return Task.WhenAll(to.Select(account => Grains.Payer(account).Add(1)));
    }
}
