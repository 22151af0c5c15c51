using System.Text.Json.Serialization;

namespace Programs.Workflows;

public sealed class Quote
{
    decimal? _total;

    public List<decimal> Lines { get; init; } = [];

    [JsonIgnore]
    public decimal Total => _total ??= Lines.Sum();
}

[Workflow("quoting")]
public sealed class Quoting(Approvals approvals) : Workflow<Quote, decimal>
{
    public override async Task<decimal> RunAsync(WorkflowContext flow, Quote quote)
    {
        var reserved = await flow.Step("reserve", _ => Task.FromResult(quote.Total));
        await flow.WaitForApproval(approvals);
        return reserved + await flow.Step("charge", _ => Task.FromResult(quote.Total));
    }
}

sealed class LazyGetter : WorkflowProgram<Quoting, Quote, decimal>
{
    protected override Quote Input(Run run) => new() { Lines = [.. run.Items] };

    protected override void Check(Run run, decimal result) => Assert.Equal(2 * run.Items.Sum(), result);
}
