namespace Market.Workflows;

public sealed record GetLines : IWorkflowQuery<string[]>;

public sealed record AddLine(string Sku) : IWorkflowUpdate<int>;

[Workflow("packing")]
public sealed class Packing : Workflow<int, Address[]>
{
    public override async Task<Address[]> RunAsync(WorkflowContext flow, int size)
    {
        var lines = new List<string>();
        flow.OnQuery((GetLines _) => lines.ToArray());
        flow.OnUpdate(
            async (AddLine add) =>
            {
                await flow.Delay(TimeSpan.FromMilliseconds(10));
                lines.Add(add.Sku);
                return lines.Count;
            },
            validate: add => ArgumentException.ThrowIfNullOrEmpty(add.Sku));
        await flow.WaitUntil(() => lines.Count >= size);
        return await Task.WhenAll(lines.Select(line => flow.Child<Routing>().RunAsync(line)));
    }
}

[Workflow("routing")]
public sealed class Routing : Workflow<string, Address>
{
    public override Task<Address> RunAsync(WorkflowContext flow, string sku) => flow.Step("route", _ => Task.FromResult(new Address($"{sku} town")));
}
