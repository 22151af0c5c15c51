using ActorCluster.Grains.Features.Applications;
using ActorCluster.Grains.Hosting;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>Tests which builds of application nodes the coordinator keeps.</summary>
public sealed class BuildTests
{
    static readonly Build First = BuildOf("shop", "1"), Second = BuildOf("shop", "2"), Other = BuildOf("bank", "1");

    readonly BuildRetirement _retirement = new();

    [Fact]
    public void ABuildIsRetiredTenMinutesAfterItsLastNode()
    {
        Assert.Empty(Tick(1000, attached: [First, Second]));
        Assert.Empty(Tick(599, attached: [Second]));
        Assert.Equal([First.Id], Tick(1, attached: [Second]));
    }

    [Fact]
    public void TheBuildThatRanLastStays_AlsoAfterARollback()
    {
        Tick(5, attached: [First]);
        Assert.Equal([Second.Id], Tick(1000, attached: []));
    }

    [Fact]
    public void OfBuildsThatStoppedTogether_TheNewestStays() => Assert.Equal([First.Id], Tick(1000, attached: []));

    [Fact]
    public void TheLastBuildIsRetiredWhenAMemberRunsItsApplication() =>
        Assert.Equal([First.Id, Second.Id], Tick(600, attached: [], own: BuildOf("shop", "3")));

    [Fact]
    public void TheCoordinatorStoresALimitedNumberOfBuilds_AndRestoresThem()
    {
        var part = new ApplicationBuildsPart();
        Assert.Empty(part.Save());
        for (var id = 1UL; id <= ApplicationLimits.Builds; id++) Assert.True(Add(part, id).Changed);

        var restored = new ApplicationBuildsPart();
        restored.Restore(part.Save());
        Assert.Equal(new PartResult(false, new ApplicationReply()), Add(restored, 1));
        Assert.Equal(ErrorCode.Overloaded, ((ApplicationReply)Add(restored, 999).Reply!).Failure.Code);
        Assert.Equal(part.Applications, restored.Applications);

        static PartResult Add(ApplicationBuildsPart part, ulong id) =>
            part.Apply(new ChangeBuilds { Add = new ApplicationBuild { Id = id } }.ToByteString(), new CommittedView());
    }

    static Build BuildOf(string name, string version) =>
        Build.Of(new ApplicationManifest { Name = name, Version = version, Kinds = { new KindManifest { Name = name } } });

    List<ulong> Tick(int ticks, Build[] attached, Build? own = null)
    {
        var applications = attached.Index().Aggregate(
            new ApplicationCatalog { Recorded = [Other, First, Second] },
            (known, node) => known.With(new ApplicationNode(CodeOf(node.Index + 2, node.Item), ApplicationNode.MemberOf(new NodeInfo()))));
        var catalog = new BuildCatalog(MembershipSnapshot.Empty(new NodeUid(1)), CodeOf(1, own ?? Build.Of(new())), [], applications);
        return Enumerable.Range(0, ticks).Select(_ => _retirement.Tick(catalog)).ToList()[^1];

        static NodeBuild CodeOf(int uid, Build build) => new(new NodeUid((ulong)uid), 1, 0, build);
    }

    [Theory]
    [InlineData("counter")]
    [InlineData("topic")]
    [InlineData("signalr")]
    public async Task AnApplicationsKindReplacesABuiltInOne(string kind)
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var node = await cluster.AddShopAsync(kinds: kinds => kinds.Add<TallyGrain>(kind));
        var client = await cluster.ConnectAsync();
        Assert.Equal(1, await node.Grains.GetGrain<ITally>("t", kind).Add());
        Assert.Equal(2, await client.GetGrain<ITally>("t", kind).Add());
    }
}
