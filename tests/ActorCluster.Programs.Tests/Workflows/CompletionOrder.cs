namespace Programs.Workflows;

[Workflow("tender")]
public sealed class Tender(Approvals approvals) : Workflow<int, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, int suppliers)
    {
        var offers = Enumerable.Range(0, suppliers).Select(supplier => flow.Step("request", _ => Task.Run(() => supplier))).ToList();
        var confirmed = 0;
        while (offers.Count > 0)
        {
            var offer = await Task.WhenAny(offers);
            offers.Remove(offer);
            var price = await offer;
            if (await flow.Step("confirm", _ => Task.FromResult(price)) == price) confirmed++;
        }

        await flow.WaitForApproval(approvals);
        return confirmed;
    }
}

sealed class CompletionOrder : WorkflowProgram<Tender, int, int>
{
    protected override int Input(Run run) => 5 * run.Scale;

    protected override void Check(Run run, int result) => Assert.Equal(Input(run), result);
}
