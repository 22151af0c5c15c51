namespace Market.Checks;

/// <summary>Checks that a singleton starts without a call: docs/guides/grains.md#singletons.</summary>
sealed class Singletons : Check
{
    public override int Runs => 1;

    public override Task RunAsync(string id, CancellationToken ct) =>
        Eventually(async () => Assert.Equal(new() { ["singleton"] = 1 }, await Grains.Cart("scheduler").Items()));
}
