using ActorCluster;
using ActorCluster.Grains;
using Application;

namespace Banking;

public interface ISale : IGrain
{
    Task Pay(long operation);

    /// <summary>Lets the grain of another kind with the same identity pay.</summary>
    Task Forward(string kind, long operation);
}

public interface ILedger : IGrain
{
    Task Charge(Effect effect);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}

public sealed class Sale
{
    public bool IsPaid { get; set; }
}

public sealed class Ledger
{
    public List<Effect> Effects { get; } = [];
}

public class SaleGrain : Grain<Sale>, ISale
{
    public async Task Pay(long operation)
    {
        await Grains.Ledger(Operations.LedgerOf(operation)).Charge(new("Charged", operation, Operations.CountOf(operation)));
        await Task.Delay(Random.Shared.Next(400));
        State.IsPaid = true;
    }

    public Task Forward(string kind, long operation) => Grains.Sale(Identity, kind).Pay(operation);
}

[Grain("placed-sale")]
[KindOptions(Placement = "LeastLoaded")]
public sealed class PlacedSaleGrain : SaleGrain;

public sealed class LedgerGrain : Grain<Ledger>, ILedger
{
    public Task Charge(Effect effect)
    {
        State.Effects.Add(effect);
        return Task.CompletedTask;
    }

    public Task<List<Effect>> ListEffects() => Task.FromResult(State.Effects);
}
