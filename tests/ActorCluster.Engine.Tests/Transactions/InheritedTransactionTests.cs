using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Engine.Tests.Transactions;

public sealed class InheritedTransactionTests
{
    [Fact]
    public async Task A_method_of_a_base_interface_keeps_its_transaction()
    {
        using var test = GrainTest.Of<PatronGrain>("test").Add<PurseGrain>();

        await Assert.ThrowsAsync<OverdrawnException>(() => test.Patron("test").MarkedInInterface());
        await Assert.ThrowsAsync<OverdrawnException>(() => test.Patron("test").MarkedInClass());

        Assert.Equal(100, await test.Purse("ann").Balance());
    }
}

public interface IOverspends
{
    [Transaction]
    Task MarkedInInterface();

    Task MarkedInClass();
}

public interface IPatron : IGrain, IOverspends;

public sealed record PatronState;

public sealed class PatronGrain : Grain<PatronState>, IPatron
{
    public async Task MarkedInInterface()
    {
        await Grains.Purse("ann").Add(500);
        await Grains.Purse("bob").Add(-500);
    }

    [Transaction]
    public Task MarkedInClass() => MarkedInInterface();
}
