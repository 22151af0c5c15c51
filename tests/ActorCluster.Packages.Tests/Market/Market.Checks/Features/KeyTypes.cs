namespace Market.Checks;

/// <summary>Checks each type of grain key: docs/guides/interfaces.md#keys.</summary>
sealed class KeyTypes : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var (guid, number) = (Guid.NewGuid(), -Random.Shared.NextInt64());
        Assert.Equal(guid, await Grains.GetGrain<IDevice>(guid).Key());
        Assert.Equal(number, await Grains.GetGrain<IFloor>(number).Key());
        Assert.Equal((guid, id), await Grains.GetGrain<ISensor>(guid, keyExtension: id).Key());
        Assert.Equal((number, id), await Grains.GetGrain<IAisle>(number, keyExtension: id).Key());
        Assert.Equal($"{id}/Straße 1", await Grains.GetGrain<IStreet>($"{id}/Straße 1").Key());
    }
}
