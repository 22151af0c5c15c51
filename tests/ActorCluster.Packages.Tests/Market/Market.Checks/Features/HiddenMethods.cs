namespace Market.Checks;

/// <summary>Checks that an upcast reference runs the method that C# runs: docs/guides/interfaces.md#several-interfaces-and-base-interfaces.</summary>
sealed class HiddenMethods : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var dealer = Grains.Dealer(id);
        Assert.Equal((1, 2, 3), (await ((IRetail)dealer).Price(), await ((IWholesale)dealer).Price(), await dealer.Price()));
        Assert.Equal((1, 2), (await Grains.GetGrain<IRetail>(id).Price(), await dealer.AsReference<IWholesale>().Price()));
    }
}
