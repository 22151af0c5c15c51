using Microsoft.AspNetCore.Mvc;

namespace ActorCluster.Workflows.Tests.Mocks;

public interface IBasket : IGrain
{
    Task<int> Add(string item);
}

public interface IByGuid : IGrainWithGuidKey;

public interface IByNumber : IGrainWithIntegerKey;

public interface IByGuidAndText : IGrainWithGuidCompoundKey;

public interface IByNumberAndText : IGrainWithIntegerCompoundKey;

public sealed record Purchase(string Item);

[Workflow("purchase")]
public sealed class PurchaseWorkflow : Workflow<Purchase, string>
{
    public override Task<string> RunAsync(WorkflowContext flow, Purchase input) => throw new NotSupportedException("The tests mock it.");
}

/// <summary>A controller as an application writes it, with no provision for tests.</summary>
public sealed class OrdersController(IGrainCaller grains) : ControllerBase
{
    public Task<int> Add(string user, string item) => grains.GetGrain<IBasket>(user).Add(item);

    public Task<int> AddByShortcut(string user, string item) => grains.Basket(user).Add(item);

    public async Task<string> Buy(string id, Purchase purchase)
    {
        var run = grains.Workflow<PurchaseWorkflow>(id);
        await run.StartAsync(purchase);
        return await run.GetResultAsync();
    }

    public async Task<IActionResult> Cancel(string id)
    {
        var run = grains.Workflow("purchase", id);
        var info = await run.GetInfoAsync();
        if (info.Status != WorkflowStatus.Running) return Conflict();
        await run.CancelAsync();
        return Accepted();
    }
}
