using ActorCluster.Grains;

namespace ActorCluster.Testing.Sales;

public interface ILedger : IGrain
{
    Task<int> Charge(string sale);

    [ReadOnly]
    Task<List<string>> Charges();
}

public sealed class Ledger
{
    public List<string> Charges { get; } = [];
}

public sealed class LedgerGrain : Grain<Ledger>, ILedger
{
    public Task<int> Charge(string sale)
    {
        State.Charges.Add(sale);
        return Task.FromResult(State.Charges.Count);
    }

    public Task<List<string>> Charges() => Task.FromResult(State.Charges);
}
