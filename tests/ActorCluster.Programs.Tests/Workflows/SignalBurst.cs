namespace Programs.Workflows;

public sealed record Donation(int Cents);

public sealed record Fund(int Remaining, int Cents);

/// <summary>Starts over after every signal, so the buffered ones must pass from run to run.</summary>
[Workflow("fundraiser")]
public sealed class Fundraiser(Approvals approvals) : Workflow<Fund, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, Fund fund)
    {
        if (fund.Remaining == 0)
        {
            await flow.WaitForApproval(approvals);
            return fund.Cents;
        }

        var donation = await flow.WaitForSignal<Donation>();
        return await flow.ContinueAsNew(this, new Fund(fund.Remaining - 1, fund.Cents + donation.Cents));
    }
}

sealed class SignalBurst : WorkflowProgram<Fundraiser, Fund, int>
{
    public override async Task RunAsync(Run run)
    {
        if (!run.IsRestarted) await Task.WhenAll(Amounts(run).Select(cents => Instance(run).SignalAsync(new Donation(cents))));
        await base.RunAsync(run);
    }

    protected override Fund Input(Run run) => new(Amounts(run).Count(), 0);

    protected override void Check(Run run, int result) => Assert.Equal(Amounts(run).Sum(), result);

    static IEnumerable<int> Amounts(Run run) => Enumerable.Range(1, 5 * run.Scale);
}
