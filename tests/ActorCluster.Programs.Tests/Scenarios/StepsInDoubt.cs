namespace Programs.Scenarios;

public sealed class PaymentGateway
{
    public string Charge() => "payment 17";
}

public sealed class PaymentHelper(PaymentGateway gateway)
{
    string _payment = "no payment";

    public Task ChargeAsync() => Task.FromResult(_payment = gateway.Charge());

    public Task<string> RefundAsync() => Task.FromResult($"refunds {_payment}");
}

[Workflow("helper")]
public sealed class HelpedPayment(PaymentGateway gateway) : ApprovedWorkflow
{
    public HelpedPayment() : this(new())
    {
    }

    public override async Task<string> RunAsync(WorkflowContext flow, int input)
    {
        var helper = new PaymentHelper(gateway);
        await flow.Step("charge", _ => helper.ChargeAsync());
        await WaitForApproval(flow);
        return await flow.Step("refund", _ => helper.RefundAsync());
    }
}

sealed class HelperKeepsPayment : WorkflowScenario<HelpedPayment>;

[Workflow("parallel-total")]
public sealed class ParallelTotal : ApprovedWorkflow
{
    public override async Task<string> RunAsync(WorkflowContext flow, int input)
    {
        var total = new Tally();
        await Task.WhenAll(flow.Step("large", step => AddAsync(total, 100, step)), flow.Step("small", step => AddAsync(total, 1, step)));
        await WaitForApproval(flow);
        return $"total {total.Count}";
    }

    /// <summary>The first attempt of the large step fails after the small step has succeeded.</summary>
    static async Task AddAsync(Tally total, int amount, StepContext step)
    {
        total.Count += amount;
        await Outside.Delay(amount == 1 ? 0.5 : 1);
        if (amount > 1 && step.Attempt == 1) throw new TimeoutException("The service has not responded.");
    }
}

sealed class ParallelStepsShareTotal : WorkflowScenario<ParallelTotal>;
