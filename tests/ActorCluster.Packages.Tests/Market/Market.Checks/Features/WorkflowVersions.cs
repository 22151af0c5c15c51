using ActorCluster.Workflows;
using Market.Workflows;

namespace Market.Checks;

/// <summary>
/// Checks that a new run has the newest version and its patches: docs/guides/change-a-workflow.md.
/// Older runs need a deployment, which Market.UnitTests simulates.
/// </summary>
sealed class WorkflowVersions : Check
{
    public override int Runs => 3;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var run = Grains.Workflow<AirShipping>(id);
        await run.StartAsync("book", ct);
        Assert.Equal("tracked book by air", await run.GetResultAsync(ct));

        var history = WorkflowHistory.Parse((await run.GetHistoryAsync(ct)).ToJson());
        Assert.Equal(2, history.Info.Version);
        Assert.Equal("tracking", Assert.Single(history.Entries, entry => entry.Type == WorkflowEntryType.Patched).Name);
        WorkflowReplay.Verify(history, new AirShipping());
        Assert.Throws<ArgumentException>(() => WorkflowReplay.Verify(history, new Shipping()));
    }
}
