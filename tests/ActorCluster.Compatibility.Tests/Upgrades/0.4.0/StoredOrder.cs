// This file is compiled against 0.4.0 to write the data, and against the current libraries to read it. Do not change it: it stands for a
// user's program that stays as it is.
using ActorCluster.Workflows;

namespace ActorCluster.Tests.Upgrades.ReleaseA9154996;

public sealed record OrderPlan(Stage Stage, DateTimeOffset Due);

public sealed record OrderApproval(string By);

/// <summary>Returns the build that ran its first step, its approver, and the build that ran its last step.</summary>
/// <param name="isRelease">Whether the release runs it. Some stages have a fault that only the release has.</param>
[Workflow(Name)]
public sealed class StoredOrder(bool isRelease) : Workflow<OrderPlan, string>
{
    public const string Name = "stored-order";

    string Build => isRelease ? "release" : "current";

    public override async Task<string> RunAsync(WorkflowContext flow, OrderPlan plan)
    {
        if (plan.Stage == Stage.Continued) return await flow.ContinueAsNew(this, plan with { Stage = Stage.Waiting });
        if (plan.Stage == Stage.Parent) return await flow.Child<StoredOrder>().RunAsync(plan with { Stage = Stage.Waiting });
        var reserver = await flow.Step("reserve", _ => Task.FromResult(Build));
        if (plan.Stage != Stage.ShortJournal) await ProbeAsync(flow);
        if (flow.Patched("book")) await flow.Call("book", grains => grains.StoredDiary(flow.Id).Note("booked"));

        if (plan.Stage == Stage.Delayed) await flow.Delay(plan.Due);
        if (plan.Stage == Stage.Paused && isRelease) await new TaskCompletionSource().Task;
        var approval = await flow.WaitForSignal<OrderApproval>();
        var options = new StepOptions { MaxAttempts = plan.Stage == Stage.Retrying ? 2 : 1, RetryDelay = TimeSpan.FromMinutes(5) };
        var isDeclined = isRelease && plan.Stage is Stage.Retrying or Stage.Failed;
        var charger = await flow.Step("charge", _ => isDeclined ? throw new IOException("Declined.") : Task.FromResult(Build), options);
        return $"{reserver} {approval.By} {charger}";
    }

    /// <summary>The release took an exception for any class with the same name, and a replay must take the branch that it took.</summary>
    static async Task ProbeAsync(WorkflowContext flow)
    {
        try
        {
            await flow.Step("probe", _ => Task.FromException(new Vendor.TimeoutException()), new() { MaxAttempts = 1 });
        }
        catch (WorkflowOperationException e)
        {
            await flow.Step(e.Error.Is<TimeoutException>() ? "timed out" : "failed", _ => Task.CompletedTask);
        }
    }

    static class Vendor
    {
        public sealed class TimeoutException : Exception;
    }
}
