using Microsoft.AspNetCore.Mvc;
using Moq;

namespace ActorCluster.Workflows.Tests.Mocks;

public sealed class MoqTests
{
    readonly Mock<IMockableWorkflowCaller> _grains = new(MockBehavior.Strict);

    OrdersController Controller => new(_grains.Object);

    [Fact]
    public async Task A_mock_replaces_a_grain()
    {
        var basket = new Mock<IBasket>();
        basket.Setup(b => b.Add("book")).ReturnsAsync(2);
        _grains.Setup(g => g.GetGrain<IBasket>("alice")).Returns(basket.Object);

        Assert.Equal(2, await Controller.Add("alice", "book"));
        Assert.Equal(2, await Controller.AddByShortcut("alice", "book"));
    }

    [Fact]
    public void The_mock_gets_each_form_of_key_and_the_kind()
    {
        var id = Guid.NewGuid();
        var basket = Mock.Of<IBasket>();
        _grains.Setup(g => g.GetGrain<IBasket>("alice", "vip")).Returns(basket);
        _grains.Setup(g => g.GetGrain<IByGuid>(id, "vip")).Returns(Mock.Of<IByGuid>());
        _grains.Setup(g => g.GetGrain<IByNumber>(7, "vip")).Returns(Mock.Of<IByNumber>());
        _grains.Setup(g => g.GetGrain<IByGuidAndText>(id, "eu", "vip")).Returns(Mock.Of<IByGuidAndText>());
        _grains.Setup(g => g.GetGrain<IByNumberAndText>(7, "eu", "vip")).Returns(Mock.Of<IByNumberAndText>());
        IGrainCaller grains = _grains.Object;

        Assert.Same(basket, grains.Basket("alice", "vip"));
        Assert.Same(basket, grains.GetGrain<IBasket>(new GrainId("vip", "alice")));
        grains.GetGrain<IByGuid>(id, "vip");
        grains.GetGrain<IByNumber>(7, "vip");
        grains.GetGrain<IByGuidAndText>(id, "eu", "vip");
        grains.GetGrain<IByNumberAndText>(7, "eu", "vip");
        _grains.VerifyAll();
    }

    [Fact]
    public async Task A_mock_replaces_the_start_and_the_result_of_a_workflow()
    {
        var run = new Mock<IWorkflowHandle<PurchaseWorkflow>>();
        run.Setup(r => r.GetResultCoreAsync<string>()).ReturnsAsync("receipt");
        _grains.Setup(g => g.Workflow<PurchaseWorkflow>("17")).Returns(run.Object);

        Assert.Equal("receipt", await Controller.Buy("17", new Purchase("book")));
        run.Verify(r => r.StartCoreAsync(new Purchase("book")));
    }

    [Theory]
    [InlineData(WorkflowStatus.Running, typeof(AcceptedResult), 1)]
    [InlineData(WorkflowStatus.Completed, typeof(ConflictResult), 0)]
    public async Task A_mock_reports_a_status(WorkflowStatus status, Type response, int cancellations)
    {
        var run = new Mock<IWorkflowHandle>();
        run.Setup(r => r.GetInfoAsync()).ReturnsAsync(WorkflowInfo.Create("purchase", "17", status));
        _grains.Setup(g => g.Workflow("purchase", "17")).Returns(run.Object);

        Assert.IsType(response, await Controller.Cancel("17"));
        run.Verify(r => r.CancelAsync(), Times.Exactly(cancellations));
    }

    [Fact]
    public void A_mock_of_the_plain_caller_still_gets_real_references()
    {
        var grains = new Mock<IGrainCaller>(MockBehavior.Strict).Object;

        Assert.IsAssignableFrom<GrainReferenceBase>(grains.GetGrain<IBasket>("alice"));
        Assert.IsAssignableFrom<GrainReferenceBase>(grains.Basket("alice"));
        Assert.Equal("17", grains.Workflow<PurchaseWorkflow>("17").Id);
    }
}
