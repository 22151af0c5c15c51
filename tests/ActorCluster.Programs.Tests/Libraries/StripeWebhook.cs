using Stripe;

namespace Programs.Libraries;

[Workflow("settlement")]
public sealed class Settlement(Approvals approvals) : Workflow<int, long>
{
    public override async Task<long> RunAsync(WorkflowContext flow, int payments)
    {
        var cents = 0L;
        for (var i = 0; i < payments; i++)
        {
            var notice = await flow.WaitForSignal<Event>();
            cents += await flow.Step("book", _ => Task.FromResult(((PaymentIntent)notice.Data.Object).Amount));
        }

        await flow.WaitForApproval(approvals);
        return cents;
    }
}

sealed class StripeWebhook : WorkflowProgram<Settlement, int, long>
{
    const string Body = """
        {"id":"evt_1","object":"event","api_version":"2025-01-27","created":1700000000,"type":"payment_intent.succeeded","request":{"id":"req_1"},
         "data":{"object":{"id":"pi_1","object":"payment_intent","amount":1200},"previous_attributes":{"status":"processing"}}}
        """;

    public override async Task RunAsync(Run run)
    {
        if (!run.IsRestarted)
        {
            for (var i = 0; i < Input(run); i++) await Instance(run).SignalAsync(EventUtility.ParseEvent(Body, throwOnApiVersionMismatch: false));
        }

        await base.RunAsync(run);
    }

    protected override int Input(Run run) => 2 * run.Scale;

    protected override void Check(Run run, long result) => Assert.Equal(1200 * Input(run), result);
}
