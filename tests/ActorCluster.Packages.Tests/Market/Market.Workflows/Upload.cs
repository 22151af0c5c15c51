namespace Market.Workflows;

[Workflow("upload")]
public sealed class Upload : Workflow<string, string>
{
    public override Task<string> RunAsync(WorkflowContext flow, string file)
    {
        // On a busy machine, any attempt can miss its heartbeat. So there are many, and the step depends on its checkpoint instead of their number.
        var options = new StepOptions
        {
            HeartbeatTimeout = TimeSpan.FromSeconds(1),
            MaxAttempts = 100,
            RetryDelay = TimeSpan.FromMilliseconds(50),
            MaxRetryDelay = TimeSpan.FromSeconds(1),
        };
        return flow.Step("send", step => SendAsync(step, file), options);
    }

    /// <summary>Hangs after the first half of the file, unless an earlier attempt has sent that half.</summary>
    static async Task<string> SendAsync(StepContext step, string file)
    {
        step.Heartbeat();
        if (await step.GetCheckpointAsync<string>() is { } checkpoint) return $"resumed after {checkpoint}";
        await step.HeartbeatAsync($"half of {file}");
        await Task.Delay(Timeout.Infinite, step.CancellationToken);
        return "not resumed";
    }
}
