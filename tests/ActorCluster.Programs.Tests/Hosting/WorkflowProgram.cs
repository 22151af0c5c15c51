namespace Programs.Hosting;

/// <summary>Runs a workflow until it requests an approval. After the restart, it approves the request, which causes a replay.</summary>
abstract class WorkflowProgram<TWorkflow, TInput, TResult> : CorrectProgram where TWorkflow : Workflow<TInput, TResult>
{
    public override void Configure(IServiceCollection services, bool isRestarted) => services.AddWorkflow<TWorkflow>();

    public override async Task RunAsync(Run run)
    {
        var instance = Instance(run);
        if (run.IsRestarted)
        {
            await instance.SignalAsync(new Approval("ann"));
            Check(run, await instance.GetResultAsync());
            return;
        }

        await instance.StartAsync(Input(run));
        var request = run.Services.GetRequiredService<Approvals>().RequestOf(instance.Id);

        // Polling allocates, so it is rare and serves only to report a failure.
        while (await Task.WhenAny(request, Task.Delay(TimeSpan.FromSeconds(1))) != request)
        {
            var info = await instance.GetInfoAsync();
            Assert.True(info.Status == WorkflowStatus.Running, $"The instance is {info.Status}: {info.Reason}");
        }
    }

    protected IWorkflowHandle<TWorkflow> Instance(Run run) => run.Grains.Workflow<TWorkflow>($"{Name}-{run.Id}");

    protected abstract TInput Input(Run run);

    protected abstract void Check(Run run, TResult result);
}
