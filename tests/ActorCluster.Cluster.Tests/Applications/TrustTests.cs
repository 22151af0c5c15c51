using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Testing.Observers;
using ActorCluster.Testing.Transactions;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>Storage nodes authenticate application nodes, and treat what they send as input.</summary>
public sealed class TrustTests
{
    [Fact]
    public async Task OnlyATokenOfTheRoleAttaches_AndOnlyWithItsKinds()
    {
        await using var cluster = await new ClusterBuilder().Secret().Options(o => o.Tokens = true).StartAsync();
        var admin = await cluster.ConnectAsync(TestSecret.Text);
        var writer = await admin.Access.CreateAsync("writer", AccessRole.Writer);
        var tallies = await admin.Access.CreateAsync("tallies", AccessRole.Application, new AccessLimits { Kinds = { "tally" } });
        var shop = await admin.Access.CreateAsync("shop", AccessRole.Application);

        foreach (var (token, reason) in ((string?, string)[])[(null, "token"), (writer, "application"), (tallies, "bulletin, doubler")])
        {
            var rejected = await cluster.StartShopAsync(o => o.ApplicationToken = token);
            await UntilAsync(() => Join(rejected.Warnings).Contains(reason, StringComparison.Ordinal), () => Join(rejected.Warnings));
            Assert.False(rejected.ApplicationHealth!.IsReady);
            await rejected.StopAsync();
        }

        Assert.Empty(cluster.Catalog().Builds);
        var limited = await cluster.AddShopAsync(o => (o.Application, o.ApplicationToken) = ("tallies", tallies), k => k.Add<TallyGrain>("tally"));
        await cluster.AddShopAsync(o => o.ApplicationToken = shop, kinds => kinds.Add<PurseGrain>("purse").Add<BulletinGrain>("bulletin"));
        Assert.Equal(1, await limited.Grains.Once("key").Tally("t").Add());
        Assert.Equal(1, await limited.Grains.Once("key").Tally("t").Add());
        await limited.Grains.Purse("a").Pay("b", 1);
        var reader = new BulletinReader();
        await limited.Grains.Bulletin("b").Watch(reader.On(limited.Grains));
        await admin.Bulletin("b").Post();
        await UntilAsync(() => reader.Numbers.Count == 1);

        await admin.Access.RevokeAsync("tallies");
        await UntilAsync(() => cluster.Catalog().Nodes.Count == 1 && !limited.ApplicationHealth!.IsReady);
    }

    [Fact]
    public async Task AnInvalidManifestIsRejectedWithItsCause_AndNothingIsRecorded()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        await using var host = new ScriptedHost(cluster.Addresses[0]);
        (Action<ApplicationManifest> Damage, string Cause)[] cases =
        [
            (m => m.Kinds.Add(m.Kinds[0].Clone()), "'tally' occurs twice"),
            (m => m.Kinds[0].Name = "kv", "reserved"),
            (m => m.Kinds[0].Name = "a/b", "kind"),
            (m => m.Kinds[0].IdleMs = ulong.MaxValue / 2, "idle_ms"),
            (m => m.Kinds[0].Workers = uint.MaxValue, "workers"),
            (m => m.Kinds[0].Methods[0].TimeoutMs = ulong.MaxValue, "timeout_ms"),
            (m => m.Kinds[0].Indexes.Add(new GrainIndexDefinition { Kind = "purse" }), "another kind"),
            (m => m.Kinds[0].Methods[0].Signature = new string('x', 1024 * 1024), "the limit is 1048576"),
            (m => m.Version = "\u001b[2J", "control character"),
        ];
        foreach (var (damage, cause) in cases)
        {
            var manifest = ScriptedHost.ManifestOfTallies();
            damage(manifest);
            AssertRejected(ErrorCode.InvalidArgument, cause, await host.AttachAsync(manifest));
        }

        AssertRejected(ErrorCode.InvalidArgument, "manifest is missing", await host.AttachAsync(null));
        Assert.Empty(cluster.Catalog().Builds);
        Assert.Null(await host.AttachAsync(ScriptedHost.ManifestOfTallies()));
    }

    [Fact]
    public async Task MalformedOversizedAndForeignEntriesAreRejected_AndChangeNothing()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (real, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        await client.Tally("victim").Add();
        await real.StopAsync();
        await using var host = new ScriptedHost(cluster.Addresses[0]);
        Assert.Null(await host.AttachAsync(ScriptedHost.ManifestOfTallies()));
        var call = client.Tally("own").Add();
        var activation = await host.NextActivationAsync();
        (Action<GrainCommand> Damage, string Cause)[] cases =
        [
            (entry => entry.Identity = "victim", "another grain"),
            (entry => entry.Epoch = null, "epoch"),
            (entry => entry.Fences = new SurvivorFences(), "only the commands of a leader"),
            (entry => entry.State = ByteString.CopyFrom(new byte[Limits.MaxValueBytes + 1]), "state has the size"),
            (entry => entry.Pieces.Add(new StatePiece { CopyOffset = 9, CopyLength = 9, LiteralLength = 2 }), "outside the applied state"),
            (entry => entry.Effects = new() { Rows = { new CollectionRow { DropsPrefix = true } } }, "drops_prefix"),
            (entry => entry.Effects = new() { Messages = { new OutgoingMessage() } }, "messages"),
        ];
        foreach (var (damage, cause) in cases)
        {
            var commit = Commit();
            damage(commit.Commit.Entry);
            var failure = await UntilAsync(() => host.SendAsync(commit.Clone()), failure => failure?.Code != ErrorCode.StaleEpoch);
            AssertRejected(ErrorCode.InvalidArgument, cause, failure);
        }

        await using var stranger = new ScriptedHost(cluster.Addresses[0]);
        Assert.NotNull(await stranger.SendAsync(Commit()));

        await cluster.AddShopAsync();
        await host.DisposeAsync();
        Assert.Equal(1, await call);
        Assert.Equal(1, await client.Tally("victim").Count());
        Assert.False(cluster.Nodes[0].Failed.IsCompleted);

        PlacedGrain Commit()
        {
            var state = ByteString.CopyFromUtf8("{}");
            var entry = new GrainCommand { Kind = "tally", Identity = "own", Epoch = activation.Host.State.Epoch, HasState = true, State = state };
            return new PlacedGrain { Id = activation.Id, Commit = new CommitTurn { Entry = entry } };
        }
    }

    [Fact]
    public async Task AMalformedResponseIsNeverTakenForASuccess()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        await using var host = new ScriptedHost(cluster.Addresses[0]);
        Assert.Null(await host.AttachAsync(ScriptedHost.ManifestOfTallies()));
        var client = await cluster.ConnectAsync(timeout: TimeSpan.FromSeconds(1));
        LinkMessage[] responses = [new(), new() { PlacedReply = new() }, new() { PlacedReply = new() { Reply = new() { FollowersTaken = 9 } } }];
        foreach (var response in responses)
        {
            host.Respond = () => Task.FromResult(response.Clone());
            await Assert.ThrowsAnyAsync<ClusterRequestException>(() => client.Tally("t").SendTo("other"));
        }

        Assert.False(cluster.Nodes[0].Failed.IsCompleted);
    }

    static string Join(IEnumerable<string> lines) => string.Join('\n', lines);

    static void AssertRejected(ErrorCode code, string cause, Failure? failure)
    {
        Assert.Contains(cause, failure?.Message, StringComparison.Ordinal);
        Assert.Equal(code, failure!.Code);
    }
}
