using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>The example of docs/guides/testing-grains.md.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class TransferTests
{
    sealed class TransferGrain : ReplicatedGrain<Empty>
    {
        public TransferGrain() => On<Transfer>(transfer =>
        {
            Send("counter", transfer.From, new CounterAdd { Amount = -transfer.Amount });
            Send("counter", transfer.To, new CounterAdd { Amount = transfer.Amount });
        });
    }

    sealed class HastyTransferGrain : ReplicatedGrain<Empty>
    {
        public HastyTransferGrain() => On<Transfer>(async transfer =>
        {
            await Grains.CallAsync<CounterValue>("counter", transfer.From, new CounterAdd { Amount = -transfer.Amount });
            await Grains.CallAsync<CounterValue>("counter", transfer.To, new CounterAdd { Amount = transfer.Amount });
        });
    }

    static async Task Keeps_the_sum(GrainCluster cluster)
    {
        for (var i = 0; i < 20; i++)
        {
            try
            {
                await cluster.Client().CallAsync<Empty>("transfer", $"{i}", new Transfer { From = "ada", To = "bob", Amount = 5 });
            }
            catch (GrainCallException)
            {
                // The call was rejected or its outcome is unknown; the sum is the same either way.
            }
        }

        await cluster.HealAsync();
        Assert.Equal(0, cluster.State<CounterState>("counter", "ada").Value + cluster.State<CounterState>("counter", "bob").Value);
    }

    [Fact]
    public void A_transfer_keeps_the_sum() => GrainSimulation.Check(new GrainKinds().Add<TransferGrain>("transfer"), Keeps_the_sum, seeds: 10);

    [Fact]
    public void A_hasty_transfer_loses_money()
    {
        var found = Assert.Throws<GrainSimulationException>(
            () => GrainSimulation.Check(new GrainKinds().Add<HastyTransferGrain>("transfer"), Keeps_the_sum, seeds: 200));
        Assert.StartsWith("seed ", found.Message, StringComparison.Ordinal);
        Assert.Contains("Actual:   -", found.Message, StringComparison.Ordinal);
    }
}
