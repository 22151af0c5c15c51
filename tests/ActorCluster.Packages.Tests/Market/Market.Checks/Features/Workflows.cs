using ActorCluster.Workflows;
using Market.Workflows;

namespace Market.Checks;

/// <summary>Checks steps, calls, signals, failures and compensation: docs/guides/workflows.md, docs/guides/workflow-retries.md.</summary>
sealed class Workflows : Check
{
    public override int Runs => 6;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        await Grains.Account(id).Add(100);
        await Grains.Shopper(id).Buy(new Purchase(id, 30));
        await Grains.Workflow<Checkout>(id).SignalAsync(new Approved("ann"), ct);
        Assert.Equal("Approved by ann", await Grains.Workflow<Checkout>(id).GetResultAsync(ct));

        var tooLarge = Grains.Workflow<Checkout>($"{id}/large");
        await tooLarge.StartWithAsync(new Purchase(id, 500), new() { BusinessKey = id }, ct);
        Assert.Equal("overdrawn", await tooLarge.GetResultAsync(ct));
        var found = await Grains.FindWorkflows("checkout", new() { BusinessKey = id }).SingleAsync(ct);
        Assert.Equal((tooLarge.Id, WorkflowStatus.Completed), (found.Id, found.Status));

        var canceled = Grains.Workflow<Checkout>($"{id}/canceled");
        await canceled.StartAsync(new Purchase(id, 50), ct);
        await Eventually(async () => Assert.Equal(20, await Grains.Account(id).Balance()));
        await canceled.CancelAsync(ct);
        await Eventually(async () => Assert.Equal(WorkflowStatus.Canceled, (await canceled.GetInfoAsync(ct)).Status));
        Assert.Equal(70, await Grains.Account(id).Balance());
    }
}
