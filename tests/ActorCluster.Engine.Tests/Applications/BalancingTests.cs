using ActorCluster.Engine.Tests.Rules;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>An application node gives activations to a new one.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class BalancingTests : RuleTest
{
    const int Grains = 10;

    public BalancingTests() => Options = Options with { ApplicationNodes = 2 };

    [Fact]
    public void A_new_node_does_not_stall_the_calls_behind_a_long_reentrant_one() => Run(async () =>
    {
        await Cluster.HealAsync();
        await Cluster.Run.Applications.StopAsync(1);
        var (slow, quick) = (Script(me => me.Delay(25_000)), Script(me => me.Delay(1)));
        var running = InParallel(Grains, i => Probe($"g{i}").InterleavedSlowly(slow));
        await Delay(500);

        Cluster.Run.Applications.Start(1);
        for (var second = 0; second < 15; second++)
        {
            var calls = InParallel(Grains, i => Probe($"g{i}").Interleaved(quick));
            await Delay(1_000);
            Assert.True(calls.IsCompletedSuccessfully, $"The calls of second {second} are still waiting.");
        }

        await running;
    });
}
