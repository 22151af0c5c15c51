using ActorCluster.Workflows;
using Market.Workflows;

namespace Market.Checks;

/// <summary>Checks queries, updates, delays and children: docs/guides/workflows.md#queries-and-updates.</summary>
sealed class WorkflowUpdates : Check
{
    public override int Runs => 6;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var run = Grains.Workflow<Packing>(id);
        await run.StartAsync(2, ct);
        Assert.Equal(1, await run.UpdateAsync(new AddLine("book"), ct: ct));
        await Assert.ThrowsAsync<WorkflowUpdateException>(() => run.UpdateAsync(new AddLine(""), ct: ct));
        Assert.Equal<string>(["book"], await run.QueryAsync(new GetLines(), ct));
        Assert.Equal(2, await run.UpdateAsync(new AddLine("pen"), ct: ct));
        Assert.Equal<Address>([new("book town"), new("pen town")], await run.GetResultAsync(ct));
    }
}
