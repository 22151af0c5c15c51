using NSubstitute;

namespace ActorCluster.Workflows.Tests.Mocks;

public sealed class NSubstituteTests
{
    [Fact]
    public async Task A_substitute_replaces_a_grain()
    {
        var grains = Substitute.For<IMockableGrainCaller>();
        grains.GetGrain<IBasket>("alice").Add("book").Returns(2);
        var controller = new OrdersController(grains);

        Assert.Equal(2, await controller.Add("alice", "book"));
        Assert.Equal(2, await controller.AddByShortcut("alice", "book"));
        Assert.Equal(0, await controller.Add("bob", "book"));
    }

    [Fact]
    public async Task A_substitute_replaces_the_start_and_the_result_of_a_workflow()
    {
        var grains = Substitute.For<IMockableWorkflowCaller>();
        var run = grains.Workflow<PurchaseWorkflow>("17");
        run.GetResultAsync().Returns("receipt");

        Assert.Equal("receipt", await new OrdersController(grains).Buy("17", new Purchase("book")));
        await run.Received().StartAsync(new Purchase("book"));
        await run.DidNotReceive().StartAsync(Arg.Is<Purchase>(purchase => purchase.Item == "pen"));
    }

    [Fact]
    public async Task A_substitute_replaces_the_members_that_have_bodies()
    {
        var grains = Substitute.For<IMockableWorkflowCaller>();
        grains.Once("payment-17").Returns(grains);
        grains.Workflow<PurchaseWorkflow>("17").QueryAsync(new Progress()).Returns(80);

        Assert.Equal(80, await grains.Once("payment-17").Workflow<PurchaseWorkflow>("17").QueryAsync(new Progress()));
    }

    [Fact]
    public void Reading_the_key_of_a_substitute_names_the_remedy()
    {
        var error = Assert.Throws<NotSupportedException>(() => Substitute.For<IBasket>().GetPrimaryKeyString());

        Assert.Contains("If it is a mock, pass the key", error.Message, StringComparison.Ordinal);
    }

    sealed record Progress : IWorkflowQuery<int>;
}
