using Stripe;

namespace Programs.Libraries;

[Workflow("installments")]
public sealed class Installments(Approvals approvals) : Workflow<int, string[]>
{
    public override async Task<string[]> RunAsync(WorkflowContext flow, int count)
    {
        var intents = new List<PaymentIntent>();
        for (var i = 0; i < count; i++)
        {
            var options = new PaymentIntentCreateOptions { Amount = 1200, Currency = "eur" };
            intents.Add(await flow.Step("charge", step => ChargeAsync(options, step.IdempotencyKey)));
        }

        await flow.WaitForApproval(approvals);
        return [.. intents.Select(paid => $"{paid.Amount} {paid.CustomerId} {paid.LatestCharge.Paid} {paid.Metadata["order"]} {paid.Created.Year}")];
    }

    static Task<PaymentIntent> ChargeAsync(PaymentIntentCreateOptions options, string key) =>
        new PaymentIntentService(new StripeClient("unused", httpClient: new FakeStripe())).CreateAsync(options, new() { IdempotencyKey = key });
}

/// <summary>Replaces the network, so that the library builds its result as it does in production.</summary>
sealed class FakeStripe : IHttpClient
{
    const string Intent = """
        {"id":"pi_1","object":"payment_intent","amount":1200,"currency":"eur","created":1700000000,"customer":"cus_1","status":"succeeded",
         "latest_charge":{"id":"ch_1","object":"charge","paid":true},"metadata":{"order":"17"},"payment_method_types":["card"]}
        """;

    public Task<StripeResponse> MakeRequestAsync(StripeRequest request, CancellationToken cancellationToken = default)
    {
        using var response = new HttpResponseMessage();
        return Task.FromResult(new StripeResponse(response.StatusCode, response.Headers, Intent));
    }

    public Task<StripeStreamedResponse> MakeStreamingRequestAsync(StripeRequest request, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

sealed class StripePayment : WorkflowProgram<Installments, int, string[]>
{
    protected override int Input(Run run) => 3 * run.Scale;

    protected override void Check(Run run, string[] result) => Assert.Equal(Enumerable.Repeat("1200 cus_1 True 17 2023", Input(run)), result);
}
