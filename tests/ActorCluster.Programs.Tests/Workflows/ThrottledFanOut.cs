namespace Programs.Workflows;

[Workflow("thumbnails")]
public sealed class Thumbnails(Approvals approvals) : Workflow<int[], int[]>
{
    public override async Task<int[]> RunAsync(WorkflowContext flow, int[] widths)
    {
        using var slots = new SemaphoreSlim(4);
        var resized = await Task.WhenAll(widths.Select(async width =>
        {
            await slots.WaitAsync();
            try
            {
                return await flow.Step("resize", _ => Task.FromResult(width / 2));
            }
            finally
            {
                slots.Release();
            }
        }));
        await flow.WaitForApproval(approvals);
        return resized;
    }
}

sealed class ThrottledFanOut : WorkflowProgram<Thumbnails, int[], int[]>
{
    protected override int[] Input(Run run) => [.. run.Items.Select(i => 2 * i)];

    protected override void Check(Run run, int[] result) => Assert.Equal(run.Items, result);
}
