namespace Programs.Workflows;

[Workflow("bidding")]
public sealed class Bidding(Approvals approvals) : Workflow<int, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, int lots)
    {
        using var closing = new CancellationTokenSource();
        var watches = Enumerable.Range(0, lots).Select(lot => WatchAsync(flow, lot, closing.Token)).ToList();
        await flow.Step("announce", _ => Task.CompletedTask);

        // One cancellation resumes all branches, which must happen in the same order in a replay.
        closing.Cancel();
        var released = await Task.WhenAll(watches);
        await flow.WaitForApproval(approvals);
        return released.Index().Count(lot => lot.Index == lot.Item);
    }

    static async Task<int> WatchAsync(WorkflowContext flow, int lot, CancellationToken closing)
    {
        try
        {
            await flow.Delay(TimeSpan.FromDays(1), closing);
            return -1;
        }
        catch (OperationCanceledException)
        {
            return await flow.Step("release", _ => Task.FromResult(lot), cancellation: CancellationToken.None);
        }
    }
}

sealed class CanceledTimers : WorkflowProgram<Bidding, int, int>
{
    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, int result) => Assert.Equal(run.Size, result);
}
