using ActorCluster.Grains;

namespace ActorCluster.Testing.Sales;

/// <summary>The workload of NestedCallTests: handlers that charge an account with a plain call, and then await.</summary>
public interface ISale : IGrain
{
    Task Pay(string account);

    /// <summary>Lets the grain of another kind with the same identity pay.</summary>
    Task Forward(string kind, string account);
}

public sealed class Sale
{
    public int Receipt { get; set; }
}

public class SaleGrain : Grain<Sale>, ISale
{
    public async Task Pay(string account)
    {
        var receipt = await Grains.Ledger(account).Charge(Identity);
        await Task.Delay(Random.Shared.Next(400));
        State.Receipt = receipt;
    }

    public Task Forward(string kind, string account) => Grains.Sale(Identity, kind).Pay(account);
}

[Grain("placed-sale")]
[KindOptions(Placement = "LeastLoaded")]
public sealed class PlacedSaleGrain : SaleGrain;
