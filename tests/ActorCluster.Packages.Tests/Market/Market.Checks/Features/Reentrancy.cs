namespace Market.Checks;

/// <summary>Checks reentrant methods and callbacks: docs/guides/grain-failures.md#reentrancy, docs/guides/rules.md#callbacks.</summary>
sealed class Reentrancy : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var meeting = Grains.Meeting(id);
        Assert.Equal([1, 2], (await Task.WhenAll(meeting.Arrive(), meeting.Arrive())).Order());
        Assert.Equal(3, await meeting.Ask($"{id}/other"));
    }
}
