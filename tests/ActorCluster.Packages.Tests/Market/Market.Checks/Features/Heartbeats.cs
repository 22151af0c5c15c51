using ActorCluster.Workflows;
using Market.Workflows;

namespace Market.Checks;

/// <summary>Checks that a silent step times out, and continues from its checkpoint: docs/guides/workflows.md#long-steps.</summary>
sealed class Heartbeats : Check
{
    public override int Runs => 3;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var run = Grains.Workflow<Upload>(id);
        await run.StartAsync(id, ct);
        Assert.Equal($"resumed after half of {id}", await run.GetResultAsync(ct));
        var failure = (await run.GetHistoryAsync(ct)).Entries.First(entry => entry.Type == WorkflowEntryType.AttemptFailed);
        Assert.Equal("System.TimeoutException", failure.Error!.Type);
    }
}
