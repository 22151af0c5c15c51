namespace Market.Checks;

/// <summary>Checks that every caller reaches a kind that only one node has: docs/guides/deploying.md#run-a-canary.</summary>
sealed class Canary : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        Assert.Equal(("n3", 1), await Grains.Preview(id).Try());
        Assert.Equal(("n3", 2), await Grains.Preview(id).Try());
    }
}
