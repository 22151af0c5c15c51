using Polly;

namespace Programs.Libraries;

[Workflow("uploads")]
public sealed class Uploads(Approvals approvals) : Workflow<int, int>
{
    [NonSerialized]
    readonly ResiliencePipeline _pipeline = new ResiliencePipelineBuilder()
        .AddRetry(new() { Delay = TimeSpan.Zero })
        .AddCircuitBreaker(new())
        .Build();

    public override async Task<int> RunAsync(WorkflowContext flow, int files)
    {
        var bytes = 0;
        foreach (var file in Enumerable.Range(0, files))
            bytes += await flow.Step("upload", step => _pipeline.ExecuteAsync(_ => ValueTask.FromResult(file), step.CancellationToken).AsTask());

        await flow.WaitForApproval(approvals);
        return bytes;
    }
}

sealed class PollyInStep : WorkflowProgram<Uploads, int, int>
{
    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, int result) => Assert.Equal(run.Items.Sum(), result);
}
