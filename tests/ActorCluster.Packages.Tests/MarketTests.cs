namespace ActorCluster.Packages.Tests;

/// <summary>Runs the check of each feature in the client and in each of three nodes of an application with several projects.</summary>
[Collection(InstallationCollection.Name)]
public class MarketTests(MarketCluster market) : IClassFixture<MarketCluster>
{
    public static string FeatureFolder => Path.Combine(MarketCluster.Source, "Market.Checks", "Features");

    public static TheoryData<string> Features => [.. Directory.GetFiles(FeatureFolder).Select(file => Path.GetFileNameWithoutExtension(file))];

    [Theory]
    [MemberData(nameof(Features))]
    public async Task A_feature_works_for_every_caller(string feature)
    {
        var results = await Task.WhenAll(MarketCluster.Callers.Select(caller => market.CheckAsync(feature, caller)));

        var failures = MarketCluster.Callers.Zip(results, (caller, failure) => failure is null ? "" : $"{feature} fails on {caller}: {failure}\n");
        Assert.True(Array.TrueForAll(results, failure => failure is null), string.Concat(failures) + market.Logs);
    }

    [Fact]
    public Task The_grains_run_in_unit_tests() => market.RunAsync("Market.UnitTests");
}
