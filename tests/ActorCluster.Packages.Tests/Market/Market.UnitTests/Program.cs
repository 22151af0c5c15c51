// Checks docs/guides/testing-grains.md. The simulator needs no cluster, so this check has a process of its own.
using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows;
using Market.Contracts;
using Market.Events;
using Market.Grains;
using Market.UnitTests;
using Market.Workflows;
using Xunit;

using (var test = GrainTest.Of<LedgerGrain>("ann"))
{
    await test.Ledger("ann").Record(new Deposited(70));
    test.Restart();
    Assert.Equal(50, await test.Ledger("ann").Record(new FeeCharged(20)));
    Assert.Equal(50, test.State<LedgerState>().Cents);
}

using (var test = GrainTest.OfKinds((kinds, _) => kinds.Add<AccountGrain>("account").AddWorkflows(() => new Checkout(new Cards()))))
{
    await test.Account("ann").Add(100);
    var run = test.Workflow<Checkout>("order");
    await run.StartAsync(new Purchase("ann", 30));
    test.Restart();
    Assert.Equal("expired", await run.GetResultAsync());
    Assert.Equal(100, await test.Account("ann").Balance());
}

Simulations.CheckFailures();
Simulations.CheckDeployment();
