namespace Programs.Fields;

public interface IKiosk : IGrain
{
    Task<int> Sell(int product);
}

public sealed class KioskState
{
    public List<int> Sales { get; set; } = [];
}

public sealed class KioskGrain(Catalog catalog) : Grain<KioskState>, IKiosk
{
    readonly Dictionary<int, Product> _products = catalog.Products(20_000);

    public Task<int> Sell(int product)
    {
        State.Sales.Add(_products[product].Cents);
        return Task.FromResult(State.Sales.Sum());
    }
}

sealed class CatalogInConstructor : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        foreach (var kiosk in run.Items) Assert.Equal(run.IsRestarted ? 14 : 7, await run.Grain<IKiosk>($"-{kiosk}").Sell(7));
    }
}
