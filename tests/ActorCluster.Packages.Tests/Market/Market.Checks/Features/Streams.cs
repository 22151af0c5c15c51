namespace Market.Checks;

/// <summary>Checks methods that return a stream: docs/guides/interfaces.md#streams.</summary>
sealed class Streams : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        OrderEvent[] jobs = [new OrderPlaced("a", 1), new OrderCanceled("a"), new OrderPlaced("b", 2)];
        var taken = Grains.Jobs(id).Take(ct).Take(jobs.Length).ToArrayAsync(ct);
        foreach (var job in jobs) await Grains.Jobs(id).Add(job);
        Assert.Equal(jobs, await taken);

        Assert.Equal(Enumerable.Range(1, 600), await Grains.Jobs(id).Count(600, ct).ToListAsync(ct));
    }
}
