namespace Programs.Workflows;

public class Label
{
    public int Parcel { get; set; }
}

public sealed class StampedLabel : Label
{
    public DateTime CreatedAt { get; set; } = DateTime.UtcNow;
}

public abstract class Shipping<TLabel>(Approvals approvals) : Workflow<int, int> where TLabel : Label, new()
{
    public override async Task<int> RunAsync(WorkflowContext flow, int parcels)
    {
        var printed = 0;
        foreach (var parcel in Enumerable.Range(0, parcels))
        {
            var label = await flow.Step("label", _ => Task.FromResult(new TLabel { Parcel = parcel }));
            printed += await flow.Step("print", _ => Task.FromResult(label.Parcel));
        }

        await flow.WaitForApproval(approvals);
        return printed;
    }
}

[Workflow("shipping")]
public sealed class OldShipping(Approvals approvals) : Shipping<Label>(approvals);

[Workflow("shipping")]
public sealed class NewShipping(Approvals approvals) : Shipping<StampedLabel>(approvals);

sealed class ResultGainsTimestamp : WorkflowProgram<OldShipping, int, int>
{
    public override void Configure(IServiceCollection services, bool isRestarted)
    {
        if (isRestarted) services.AddWorkflow<NewShipping>();
        else services.AddWorkflow<OldShipping>();
    }

    protected override int Input(Run run) => 5 * run.Scale;

    protected override void Check(Run run, int result) => Assert.Equal(Enumerable.Range(0, Input(run)).Sum(), result);
}
