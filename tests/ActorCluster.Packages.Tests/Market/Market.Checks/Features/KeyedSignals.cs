using ActorCluster.Workflows;
using Market.Workflows;

namespace Market.Checks;

/// <summary>Checks that each branch gets only the signal with its key: docs/guides/workflows.md#write-a-workflow.</summary>
sealed class KeyedSignals : Check
{
    public override int Runs => 3;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var run = Grains.Workflow<Review>(id);
        await run.SignalKeyAsync("sales", new Approved("bob"), ct);
        await run.StartAsync(["legal", "sales", "finance"], ct);
        await run.SignalKeyAsync("legal", new Approved("ann"), ct);
        await run.SignalKeyAsync("finance", new Approved("cy"), ct);
        Assert.Equal<string>(["legal: ann", "sales: bob", "finance: cy"], await run.GetResultAsync(ct));
    }
}
