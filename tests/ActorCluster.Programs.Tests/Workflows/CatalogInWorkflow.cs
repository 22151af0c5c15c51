using Programs.Fields;

namespace Programs.Workflows;

[Workflow("pricing")]
public sealed class Pricing(Catalog catalog, Approvals approvals) : Workflow<int, int>
{
    readonly Dictionary<int, Product> _products = catalog.Products(20_000);

    public override async Task<int> RunAsync(WorkflowContext flow, int lines)
    {
        var cents = 0;
        foreach (var line in Enumerable.Range(0, lines)) cents += await flow.Step("price", _ => Task.FromResult(_products[line].Cents));
        await flow.WaitForApproval(approvals);
        return cents;
    }
}

sealed class CatalogInWorkflow : WorkflowProgram<Pricing, int, int>
{
    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, int result) => Assert.Equal(run.Items.Sum(), result);
}
