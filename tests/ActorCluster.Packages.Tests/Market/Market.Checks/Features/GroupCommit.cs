namespace Market.Checks;

/// <summary>Checks that concurrent calls, which share commits, each take effect once: docs/guides/grains.md#hot-grains.</summary>
sealed class GroupCommit : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var tickets = Grains.Tickets(id);
        var drawn = await Task.WhenAll(Enumerable.Range(0, 40).Select(i => i % 2 == 0 ? tickets.Draw() : tickets.DrawChecked()));
        Assert.Equal(Enumerable.Range(1, 40), drawn.Order());
    }
}
