namespace Market.Grains;

public sealed record CartState
{
    public Dictionary<string, int> Items { get; init; } = [];
}

public sealed class CartGrain : Grain<CartState>, ICart
{
    public Task<int> Add(string sku, int count) => Task.FromResult(State.Items[sku] = State.Items.GetValueOrDefault(sku) + count);

    public Task<Dictionary<string, int>> Items() => Task.FromResult(State.Items);

    public Task Clear()
    {
        DeleteState();
        return Task.CompletedTask;
    }
}
