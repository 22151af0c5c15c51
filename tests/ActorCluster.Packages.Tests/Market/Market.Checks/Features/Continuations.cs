namespace Market.Checks;

/// <summary>Checks that the continuations of remote calls can change the state: docs/guides/grain-failures.md#continuations.</summary>
sealed class Continuations : Check
{
    public override async Task RunAsync(string id, CancellationToken ct) => Assert.Equal(55, await Grains.Collector(id).Collect(10));
}
