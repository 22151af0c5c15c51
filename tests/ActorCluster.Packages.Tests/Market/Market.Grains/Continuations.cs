namespace Market.Grains;

public sealed class CollectorGrain : Grain<Tally>, ICollector
{
    public async Task<int> Collect(int carts)
    {
        await Task.WhenAll(Enumerable.Range(1, carts).Select(
            i => Grains.Cart($"{Identity}/{i}").Add("book", i).ContinueWith(added => State.Count += added.Result)));
        return State.Count;
    }
}
