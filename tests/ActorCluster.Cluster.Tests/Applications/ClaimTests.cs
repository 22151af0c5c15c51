using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>A node of another application must not take the grains of a claimed kind.</summary>
public sealed class ClaimTests
{
    const string Stray = "shop-staging";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AStrayNodeIsRejected_AlsoWhileTheOwnerHasNoNode(bool strayClaimsToo)
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var owner = await cluster.AddShopAsync();
        await UntilAsync(() => cluster.Catalog().Recorded.Count == 1);
        await owner.StopAsync();

        var stray = await cluster.StartShopAsync(options => (options.Application, options.ClaimsKinds) = (Stray, strayClaimsToo));
        await UntilAsync(() => Warns(stray, "the application 'shop' has claimed the kind 'bulletin'"));
        Assert.Equal([ShopApplication.Name], cluster.Catalog().Builds.Select(build => build.Manifest.Name));

        await (await cluster.ConnectAsync()).Admin.RemoveApplicationAsync(ShopApplication.Name);
        await stray.Joined.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task AnUnclaimedKindCausesAWarning_AndAClaimEndsTheStrayNode()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var storage = cluster.Nodes[0];
        var stray = await cluster.AddShopAsync(options => (options.Application, options.ClaimsKinds) = (Stray, false), AddTally);
        await cluster.AddShopAsync(options => options.ClaimsKinds = false, AddTally);
        await UntilAsync(() => Warns(storage, "'tally' (shop, shop-staging)"));

        var owner = await cluster.AddShopAsync(kinds: AddTally);
        await UntilAsync(() => Warns(stray, "has claimed the kind 'tally'") && !Warns(storage, "'tally'"));
        await Task.WhenAll(Enumerable.Range(0, 20).Select(number => owner.Grains.Tally($"t{number}").Add()));
        Assert.Equal(0, stray.Runtime.Activations);
    }

    [Fact]
    public async Task ApplicationsShareTheKindOfALibrary()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        foreach (var name in (string[])["shop", "billing"])
            await cluster.AddShopAsync(options => options.Application = name, kinds => kinds.Add<SharedLobby>("lobby"));

        Assert.Null(cluster.Nodes[0].Deployment.ContestedKinds.Look(false));
    }

    static void AddTally(GrainKinds kinds) => kinds.Add<TallyGrain>("tally");

    static bool Warns(ClusterNode node, string text) => node.Warnings.Any(warning => warning.Contains(text, StringComparison.Ordinal));

    [SharedKind]
    sealed class SharedLobby : InMemoryGrain, ILobby
    {
        public Task<int> Enter() => Task.FromResult(0);
    }
}
