namespace Market.Grains;

public sealed class RecentPagesGrain : InMemoryGrain, IRecentPages
{
    readonly Queue<string> _pages = new();

    public Task Visit(string page)
    {
        _pages.Enqueue(page);
        if (_pages.Count > 2) _pages.Dequeue();
        return Task.CompletedTask;
    }

    public Task<string[]> List() => Task.FromResult(_pages.ToArray());
}

[SkipQuorumCheck]
public sealed class HitsGrain : InMemoryGrain, IHits
{
    int _hits;

    public ValueTask<int> Hit() => new(++_hits);
}

[KindOptions(Workers = 4)]
public sealed class TaxesGrain(ClusterNode node) : InMemoryGrain, ITaxes
{
    public Task<(Money Gross, string Node)> AddTax(Money net) => Task.FromResult((net with { Amount = net.Amount * 1.2m }, node.Name));
}
