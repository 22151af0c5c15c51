using ActorCluster.Workflows;
using Application;

namespace Banking;

public sealed record Requested(int Count);

public sealed record Granted(int Count);

/// <summary>Lasts longer than a deployment, so that each version replays the errors and the signals that the other has recorded.</summary>
[Workflow("loan")]
public sealed class Loan : Workflow<long, bool>
{
    public override async Task<bool> RunAsync(WorkflowContext flow, long operation)
    {
        var requested = await flow.WaitForSignal<Requested>();
        try
        {
            await flow.Step("check", _ => Task.FromException(new FileNotFoundException("There is no credit report.")), new() { MaxAttempts = 1 });
        }
        catch (WorkflowOperationException e) when (e.Error.Is<IOException>())
        {
            await flow.Call("reserve", grains => grains.Ledger(Operations.LedgerOf(operation)).Note(new("Reserved", operation, requested.Count)));
        }

        await flow.Call("approve", grains => grains.Clerk(Operations.AccountOf(operation)).Approve(flow.Id, requested.Count));
        await flow.Delay(TimeSpan.FromSeconds(10));
        var granted = await flow.WaitForSignal<Granted>();
        return await flow.Child<Payout>().RunAsync(new Effect("Paid", operation, granted.Count));
    }
}

[Workflow("payout")]
public sealed class Payout : Workflow<Effect, bool>
{
    public override async Task<bool> RunAsync(WorkflowContext flow, Effect paid)
    {
        await flow.Call("pay", grains => grains.Ledger(Operations.LedgerOf(paid.Operation)).Note(paid));
        return true;
    }
}
