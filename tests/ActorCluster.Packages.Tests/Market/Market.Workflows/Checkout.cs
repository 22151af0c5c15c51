namespace Market.Workflows;

[Workflow("checkout")]
public sealed class Checkout(Cards cards) : Workflow<Purchase, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, Purchase purchase)
    {
        try
        {
            await flow.Call("reserve", grains => grains.Account(purchase.Account).Add(-purchase.Cents));
        }
        catch (WorkflowOperationException e) when (e.Error.Is<OverdrawnException>())
        {
            return "overdrawn";
        }

        var isPaid = false;
        try
        {
            if (await flow.WaitForSignal<Decision>(TimeSpan.FromDays(3)) is not { } decision) return "expired";
            var options = new StepOptions { Limits = [new WorkflowLimit("cards") { Concurrency = 8 }] };
            await flow.Step("charge", step => cards.ChargeAsync(step.IdempotencyKey, step.CancellationToken), options);
            isPaid = true;
            return $"{decision.GetType().Name} by {decision.By}";
        }
        finally
        {
            if (!isPaid) await flow.Call("release", grains => grains.Account(purchase.Account).Add(purchase.Cents), CancellationToken.None);
        }
    }
}
