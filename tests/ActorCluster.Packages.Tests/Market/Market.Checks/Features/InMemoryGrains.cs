namespace Market.Checks;

/// <summary>Checks in-memory grains and stateless workers: docs/guides/grains.md#in-memory-grains.</summary>
sealed class InMemoryGrains : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        foreach (var page in new[] { "a", "b", "c" }) await Grains.RecentPages(id).Visit(page);
        Assert.Equal<string>(["b", "c"], await Grains.RecentPages(id).List());
        Assert.Equal(1, await Grains.Hits(id).Hit());
        Assert.Equal(2, await Grains.Hits(id).Hit());

        var (gross, node) = await Grains.Taxes(id).AddTax(new Money(10, Currency.Euro));
        Assert.Equal(new Money(12, Currency.Euro), gross);
        Assert.Contains(node, Caller.Name == Caller.Client ? Nodes : [Caller.Name]);
    }
}
