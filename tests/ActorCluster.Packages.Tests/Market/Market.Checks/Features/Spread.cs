namespace Market.Checks;

/// <summary>Checks the premise of the other checks, that a dozen identities cross the network: docs/guides/grains.md#placement.</summary>
sealed class Spread : Check
{
    public override int Runs => 1;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var places = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => Grains.GetGrain<ILocated>($"{id}-{i}", kind: "on-leader").Locate()));
        Assert.InRange(places.DistinctBy(place => place.Node).Count(), 2, 3);
    }
}
