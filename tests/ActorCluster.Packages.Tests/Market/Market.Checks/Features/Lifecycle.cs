namespace Market.Checks;

/// <summary>Checks activation, deactivation and service scopes: docs/guides/grains.md#activation-lifecycle.</summary>
sealed class Lifecycle : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var session = Grains.Session(id);
        Assert.Equal((1, 1), await session.Touch());
        Assert.Equal((1, 2), await session.Touch());
        await session.Leave();
        await Eventually(async () => Assert.Equal(new() { ["Requested"] = 1 }, await Grains.Cart(id).Items()));
        Assert.Equal((2, 1), await session.Touch());
    }
}
