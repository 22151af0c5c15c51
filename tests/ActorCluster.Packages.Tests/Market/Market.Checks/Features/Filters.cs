namespace Market.Checks;

/// <summary>Checks filters, headers and the request context: docs/guides/grains.md#filters.</summary>
sealed class Filters : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var refusal = await Fails(ErrorCode.Refused, OutcomeKind.NotExecuted, () => Grains.Club(id).Enter("ann"));
        Assert.Contains("A valid pass is required.", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(await Grains.Club(id).Calls());

        RequestContext.Set("tenant", "acme");
        Assert.Equal("ann of acme with the pass of acme", await Grains.Club(id).Enter("ann"));
        Assert.Equal("bob of acme with the pass of acme", await Grains.Club($"{id}/door").Forward(id));
        const string Enter = "/Market.Contracts.IClub/Enter";
        Assert.Equal<string>([$"{Enter} by a user: ann", $"{Enter} by club: bob"], await Grains.Club(id).Calls());
    }
}
