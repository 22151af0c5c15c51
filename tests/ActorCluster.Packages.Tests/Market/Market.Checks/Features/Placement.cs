namespace Market.Checks;

/// <summary>Checks each placement: docs/guides/grains.md#placement.</summary>
sealed class Placement : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        Assert.Equal("n2", await NodeOf("in-role"));
        Assert.Equal("n1", await NodeOf("in-zone"));
        Assert.Equal("n3", await NodeOf("pinned"));
        Assert.Contains(await NodeOf("least-loaded"), Nodes);
        Assert.Equal(Caller.Name == Caller.Client ? await NodeOf("on-leader") : Caller.Name, await NodeOf("local"));

        async Task<string> NodeOf(string kind)
        {
            var grain = Grains.GetGrain<ILocated>(id, kind: kind);
            var (node, calls) = await grain.Locate();
            Assert.Equal(1, calls);
            Assert.Equal((node, 2), await grain.Locate());
            return node;
        }
    }
}
