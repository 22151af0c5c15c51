using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A typed migration converts each form of state, one version at a time.</summary>
public sealed class TypedMigrationTests : RuleTest
{
    static GrainKindOptions ToDimes => new GrainKindOptions().MigrateFrom<InEuros, InDimes>(0, old => new InDimes { Dimes = old.Euros * 10 });

    static GrainKindOptions ToCents => ToDimes.MigrateFrom<InDimes, Money>(1, old => new Money { Cents = old.Dimes * 10 });

    [Fact]
    public void Each_step_raises_the_state_version() => Assert.Equal((1u, 2u), (ToDimes.StateVersion, ToCents.StateVersion));

    [Fact]
    public void A_json_state_takes_the_steps_from_its_own_version() => Run(
        kinds => kinds.Add("savings", () => new JsonSavings<InEuros>(state => state.Euros++)),
        async () =>
        {
            await Save("ann");
            await Save("bob");
            await Deploy("savings", () => new JsonSavings<InDimes>(state => state.Dimes++), ToDimes);
            await Save("bob");
            await Deploy("savings", () => new JsonSavings<Money>(state => state.Cents++), ToCents);
            string[] savers = ["ann", "bob", "new"];
            foreach (var saver in savers) await Save(saver);
            Assert.Equal([101, 111, 1], savers.Select(saver => Cluster.State<Money>("savings", saver).Cents));
        });

    [Fact]
    public void A_protobuf_state_can_change_its_type() => Run(
        kinds => kinds.Add("savings", () => new ProtobufSavings<Item>(state => state.Price++)),
        async () =>
        {
            await Save("ann");
            var options = new GrainKindOptions().MigrateFrom<Item, Total>(0, old => new Total { Price = old.Price * 100 });
            await Deploy("savings", () => new ProtobufSavings<Total>(state => state.Price++), options);
            await Save("ann");
            Assert.Equal(101, Cluster.State<Total>("savings", "ann").Price);
        });

    [Fact]
    public void An_event_sourced_grain_is_migrated_once_and_keeps_its_history() => Run(
        kinds => kinds.Add<EventLedgerGrain>(EventLedgerGrain.KindName),
        async () =>
        {
            var ledger = Client.EventLedger("a");
            await ledger.Deposit(300);
            var options = new GrainKindOptions().MigrateFrom<Total, Total>(0, old => new Total { Price = old.Price * 100 });
            for (var restarts = 1; restarts <= 2; restarts++)
            {
                await Deploy(EventLedgerGrain.KindName, () => new EventLedgerGrain(), options);
                Assert.Equal(30_000 + restarts, await ledger.Deposit(1));
            }

            Assert.Equal(302, (await ledger.Positions()).Count);
        });

    [Fact]
    public void A_grain_with_only_collections_keeps_them() => Run(kinds => kinds.Add<BacklogGrain>("backlog"), async () =>
    {
        await Client.Backlog("a").Fill(3);
        await Deploy("backlog", () => new BacklogGrain(), ToCents);
        Assert.Equal(3, await Client.Backlog("a").Count());
    });

    [Fact]
    public void A_stored_property_that_the_old_type_lacks_fails_the_activation() => Run(
        kinds => kinds.Add("savings", () => new JsonSavings<Money>(state => state.Cents++)),
        async () =>
        {
            await Save("ann");
            await Deploy("savings", () => new JsonSavings<InDimes>(state => state.Dimes++), ToDimes);
            var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Save("ann"));
            Assert.Equal(ErrorCode.ActivationFailed, failure.Error);
        });

    Task Save(string identity) => Cluster.Client().CallAsync<Empty>("savings", identity, new Empty());

    Task Deploy(string kind, Func<ReplicatedGrain> create, GrainKindOptions options) =>
        Cluster.DeployAsync(0, new GrainKinds().Add(kind, create, options));

    public sealed class InEuros
    {
        public int Euros { get; set; }
    }

    public sealed class InDimes
    {
        public int Dimes { get; set; }
    }

    sealed class JsonSavings<TState> : Grain<TState> where TState : class, new()
    {
        public JsonSavings(Action<TState> save) => On<Empty>(_ => save(State));
    }

    sealed class ProtobufSavings<TState> : ReplicatedGrain<TState> where TState : class, Google.Protobuf.IMessage<TState>, new()
    {
        public ProtobufSavings(Action<TState> save) => On<Empty>(_ => save(State));
    }
}
