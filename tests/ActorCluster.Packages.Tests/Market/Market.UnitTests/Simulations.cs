using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows;
using Market.Contracts;
using Market.Events;
using Market.Grains;
using Market.Workflows;
using Xunit;

namespace Market.UnitTests;

/// <summary>Checks docs/guides/testing-grains.md#test-on-a-simulated-cluster.</summary>
static class Simulations
{
    /// <summary>Checks that deposits take effect once, although nodes fail and the client retries.</summary>
    public static void CheckFailures() => GrainSimulation.Check(new GrainKinds().Add<LedgerGrain>("ledger"), async cluster =>
    {
        for (var cents = 1; cents <= 10;)
        {
            try
            {
                await cluster.Client().Once($"deposit-{cents}").Ledger("ann").Record(new Deposited(cents));
                if (++cents == 5) await cluster.FailLeaderAsync("ann");
            }
            catch (RequestFailedException)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);
            }
        }

        await cluster.HealAsync();
        Assert.Equal(55, cluster.State<LedgerState>("ledger", "ann").Cents);
    }, seeds: 3);

    /// <summary>Checks that runs keep their version in a deployment, and get a patch only if they have not passed it.</summary>
    public static void CheckDeployment() => GrainSimulation.Check(new GrainKinds().AddWorkflows(() => new UnpatchedShipping()), async cluster =>
    {
        var (client, approval) = (cluster.Client(), new Approved("ann"));
        await client.Workflow<UnpatchedShipping>("packed").StartAsync("book");
        await client.Workflow<UnpatchedShipping>("waiting").StartAsync("pen");
        var (packed, waiting) = (client.Workflow<Shipping>("packed"), client.Workflow<Shipping>("waiting"));
        await packed.SignalKeyAsync("packed", approval);
        while ((await packed.GetInfoAsync()).GetCustomStatus<string>() != "packed") await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);

        for (var node = 0; node < cluster.NodeCount; node++)
            await cluster.DeployAsync(node, new GrainKinds().AddWorkflows(() => new Shipping(), () => new AirShipping()));

        await packed.SignalKeyAsync("paid", approval);
        Assert.Equal("book by road", await packed.GetResultAsync());
        await waiting.SignalKeyAsync("packed", approval);
        await waiting.SignalKeyAsync("paid", approval);
        Assert.Equal("insured pen by road", await waiting.GetResultAsync());
        await client.Workflow<AirShipping>("new").StartAsync("ink");
        Assert.Equal("tracked ink by air", await client.Workflow<AirShipping>("new").GetResultAsync());
    }, seeds: 1, new() { Faults = [] });
}

[Workflow("shipping")]
public sealed class UnpatchedShipping : Workflow<string, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, string parcel)
    {
        await flow.WaitForKeyedSignal<Approved>("packed");
        flow.SetStatus("packed");
        await flow.WaitForKeyedSignal<Approved>("paid");
        return $"{parcel} by road";
    }
}
