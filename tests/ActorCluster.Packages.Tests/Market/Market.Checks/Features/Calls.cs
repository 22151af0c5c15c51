namespace Market.Checks;

/// <summary>Checks calls, idempotency keys and deletion: docs/guides/grains.md, docs/guides/state.md#deleting-state.</summary>
sealed class Calls : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var cart = Grains.Cart(id);
        Assert.Equal(2, await cart.Add("book", 2));
        Assert.Equal(5, await Grains.Once(id).Cart(id).Add("book", 3));
        Assert.Equal(6, await cart.Add("book", 1));
        Assert.Equal(5, await Grains.Once(id).Cart(id).Add("book", 3));
        await Fails(ErrorCode.Conflict, OutcomeKind.NotExecuted, () => Grains.Once(id).Cart(id).Add("book", 4));
        Assert.Equal(new() { ["book"] = 6 }, await cart.Items());

        await cart.Clear();
        Assert.Empty(await cart.Items());
    }
}
