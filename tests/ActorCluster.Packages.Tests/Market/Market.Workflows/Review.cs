namespace Market.Workflows;

[Workflow("review")]
public sealed class Review : Workflow<string[], string[]>
{
    public override Task<string[]> RunAsync(WorkflowContext flow, string[] teams) =>
        Task.WhenAll(teams.Select(async team => $"{team}: {(await flow.WaitForKeyedSignal<Decision>(team))!.By}"));
}
