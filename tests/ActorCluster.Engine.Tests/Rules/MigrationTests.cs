using System.Text.Json.Nodes;
using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A grain keeps its data when a deployment changes the options of its kind.</summary>
public sealed class MigrationTests : RuleTest
{
    IEventLedger Ledger => Client.EventLedger("a");

    [Theory]
    [InlineData(3, 1)]
    [InlineData(300, 1)]
    [InlineData(300, 100)]
    public void Migrate_gets_the_state_of_an_event_sourced_grain(int cents, int factor) => Run(AddLedger, async () =>
    {
        var options = new GrainKindOptions
        {
            StateVersion = 1,
            Migrate = (_, state) => new Total { Price = Total.Parser.ParseFrom(state).Price * factor }.ToByteString(),
        };
        await Ledger.Deposit(cents);
        await Deploy(options);
        Assert.Equal((cents * factor) + 1, await Ledger.Deposit(1));
        await Deploy(options);
        Assert.Equal((cents * factor) + 2, await Ledger.Deposit(1));
        await AssertHistory(cents + 2);
    });

    [Fact]
    public void A_grain_with_only_collections_survives_a_migration() => Run(kinds => kinds.Add<BacklogGrain>("backlog"), async () =>
    {
        var options = new GrainKindOptions
        {
            StateVersion = 1,
            Migrate = (_, state) => ByteString.CopyFromUtf8(JsonNode.Parse(state.Span)!.ToJsonString()),
        };
        await Client.Backlog("a").Fill(3);
        await Cluster.DeployAsync(0, new GrainKinds().Add<BacklogGrain>("backlog", options));
        Assert.Equal(3, await Client.Backlog("a").Count());
    });

    [Fact]
    public void Adding_a_placement_keeps_the_history() => Run(AddLedger, async () =>
    {
        await Ledger.Deposit(300);
        await Deploy(new GrainKindOptions { Placement = GrainPlacement.Local });
        await AssertHistory(300);
        await Ledger.Deposit(300);
        await AssertHistory(600);
    });

    static GrainKinds AddLedger(GrainKinds kinds) => kinds.Add<EventLedgerGrain>(EventLedgerGrain.KindName);

    Task Deploy(GrainKindOptions options) => Cluster.DeployAsync(0, new GrainKinds().Add<EventLedgerGrain>(EventLedgerGrain.KindName, options));

    async Task AssertHistory(int events) => Assert.Equal(Enumerable.Range(1, events).Select(position => (ulong)position), await Ledger.Positions());
}
