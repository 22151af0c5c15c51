namespace Market.Checks;

/// <summary>Checks at-most-once and repeatable methods, and nested calls: docs/guides/running-again.md.</summary>
sealed class ExternalEffects : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var receipt = await Grains.Once(id).Payment(id).Charge(40, ct);
        Assert.Equal((1, 40), (receipt.Charges, receipt.InCart));
        Assert.Equal(receipt, await Grains.Once(id).Payment(id).Charge(40, ct));

        var time = new DateTimeOffset(2027, 1, 2, 3, 4, 5, TimeSpan.FromHours(2));
        await Grains.Payment(id).SetLastSeen(time);
        Assert.Equal((receipt.Id, time), await Grains.Payment(id).Show());
    }
}
