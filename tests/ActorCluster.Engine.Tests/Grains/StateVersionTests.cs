using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Tests that whatever a version of a kind stores first is labeled with that version.</summary>
public sealed class StateVersionTests
{
    sealed class ShelfGrain : ReplicatedGrain<Int32Value>
    {
        public ShelfGrain()
        {
            On<Empty>(_ => State);
            On<StringValue>(what =>
            {
                if (what.Value == "state") State.Value = 1;
                else if (what.Value == "collection") GetList<int>("items").Add(1);
                else Remind("later", TimeSpan.FromDays(1), new Empty());
            });
        }
    }

    [Theory]
    [InlineData("state", false)]
    [InlineData("collection", false)]
    [InlineData("reminder", false)]
    [InlineData("collection", true)]
    public void The_data_of_a_version_is_not_migrated_to_it_and_is_closed_to_older_versions(string stores, bool existedBefore)
    {
        var migrations = 0;
        var older = new GrainKinds().Add<ShelfGrain>("shelf");
        var newer = new GrainKinds().Add<ShelfGrain>("shelf", new GrainKindOptions { StateVersion = 1, Migrate = Migrate });
        GrainSimulation.Check(older, async cluster =>
        {
            if (existedBefore) await StoreAsync("state");
            await cluster.DeployAsync(0, newer);
            await StoreAsync(stores);
            migrations = 0;
            await cluster.DeployAsync(0, newer);
            await cluster.Client().CallAsync<Int32Value>("shelf", "a", new Empty());
            Assert.Equal(0, migrations);

            await cluster.DeployAsync(0, older);
            var failed = await Assert.ThrowsAsync<GrainCallException>(() => cluster.Client().CallAsync<Int32Value>("shelf", "a", new Empty()));
            Assert.Equal(ErrorCode.ActivationFailed, failed.Error);

            Task StoreAsync(string what) => cluster.Client().CallAsync<Empty>("shelf", "a", new StringValue { Value = what });
        }, seeds: 1, new GrainSimulationOptions { Nodes = 1, Partitions = 1, Faults = [] });

        Google.Protobuf.ByteString Migrate(uint from, Google.Protobuf.ByteString state)
        {
            migrations++;
            return state;
        }
    }
}
