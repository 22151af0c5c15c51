namespace Market.Checks;

/// <summary>Checks that an idle grain is deleted: docs/guides/state.md#delete-idle-grains.</summary>
sealed class Expiry : Check
{
    public override int Runs => 6;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        Assert.Equal(1, await Grains.Voucher(id).Use());
        await Eventually(async () => Assert.Equal(0, await Grains.ListGrains("voucher").WithPrefix(id).CountAsync(ct)));
        Assert.Equal(1, await Grains.Voucher(id).Use());
    }
}
