namespace Programs.Scenarios;

/// <summary>A workflow that waits for an approval at some point, so that a scenario can make it replay.</summary>
public abstract class ApprovedWorkflow : Workflow<int, string>
{
    public const string Waiting = "waiting";

    protected static Task<Approval> WaitForApproval(WorkflowContext flow)
    {
        flow.SetStatus(Waiting);
        return flow.WaitForSignal<Approval>();
    }
}

/// <summary>Loses the leader while a workflow waits for its approval, and reports its result, or else its status.</summary>
abstract class WorkflowScenario<TWorkflow> : SimulatedScenario where TWorkflow : ApprovedWorkflow, new()
{
    protected virtual int Input => 0;

    protected IWorkflowHandle<TWorkflow> Instance => Client.Workflow<TWorkflow>("a");

    protected override GrainKinds Register(GrainKinds kinds, TimeProvider time)
    {
        var services = new ServiceCollection();
        services.Configure<ActorClusterOptions>(_ => { });
        return kinds.AddWorkflows(new WorkflowOptions { ReplaysAfterEveryOperation = false }, services.BuildServiceProvider(), () => new TWorkflow());
    }

    protected override async Task<string> RunAsync()
    {
        Outside.Reset(Cluster.Time);
        await Instance.StartAsync(Input);
        if (await WaitAsync(info => info.GetCustomStatus<string>() == ApprovedWorkflow.Waiting) == WorkflowStatus.Running)
        {
            await LoseLeaderAsync();
            await Instance.SignalAsync(new Approval("ann"));
        }

        return await ResultAsync();
    }

    protected async Task<string> ResultAsync() =>
        await WaitAsync(_ => false) is var status and not WorkflowStatus.Completed ? $"{status}" : await Instance.GetResultAsync();

    protected async Task<string> HistoryAsync() => (await Instance.GetHistoryAsync()).ToJson();

    /// <summary>Waits until the instance stops running or meets a condition.</summary>
    async Task<WorkflowStatus> WaitAsync(Func<WorkflowInfo, bool> condition)
    {
        while (true)
        {
            var info = await Instance.GetInfoAsync();
            if (info.Status != WorkflowStatus.Running || condition(info)) return info.Status;
            await DelayAsync(1);
        }
    }
}
