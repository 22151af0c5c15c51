using ActorCluster.Simulation.Grains;
using FluentValidation;
using Markdig;
using Microsoft.SemanticKernel;
using Microsoft.SemanticKernel.ChatCompletion;
using NodaTime;
using NodaTime.Text;
using NodaTime.TimeZones;
using Polly;

namespace ActorCluster.Workflows.Tests;

/// <summary>Steps use a library's object that the workflow keeps in a [NonSerialized] field. Most of them have private pools or caches.</summary>
public sealed class LibraryTests : WorkflowTest
{
    [Fact]
    public Task A_Markdown_pipeline() => UseTwiceAsync(
        () => new MarkdownPipelineBuilder().UseAdvancedExtensions().Build(), pipeline => Markdown.ToHtml("*a*", pipeline), "<p><em>a</em></p>\n");

    [Fact]
    public Task A_validator() => UseTwiceAsync(
        () => new InlineValidator<Approved> { rules => rules.RuleFor(one => one.By).NotEmpty() },
        validator => validator.Validate(new Approved("")).Errors.Count,
        "1");

    [Fact]
    public Task A_resilience_pipeline() =>
        UseTwiceAsync(() => new ResiliencePipelineBuilder().AddCircuitBreaker(new()).Build(), pipeline => pipeline.Execute(() => 1), "1");

    [Fact]
    public Task A_zone_that_is_not_shared() => UseTwiceAsync(
        () => TzdbDateTimeZoneSource.Default.ForId("Europe/Berlin"), zone => zone.GetUtcOffset(NodaConstants.UnixEpoch).Seconds, "3600");

    [Fact]
    public Task A_date_pattern() =>
        UseTwiceAsync(() => LocalDatePattern.CreateWithInvariantCulture("d MMMM"), pattern => pattern.Format(new(2031, 5, 1)), "1 May");

    [Fact]
    public Task A_payment_client() => UseTwiceAsync(() => new Stripe.StripeClient("unused"), client => client.V1.PaymentIntents is not null, "True");

    [Fact]
    public async Task A_step_can_return_a_payment_intent()
    {
        var result = await ResultOfAsync(async (flow, _) =>
        {
            var intent = await flow.Step("charge", _ => Task.FromResult(new Stripe.PaymentIntent { Id = "pi_1", Amount = 5 }));
            await flow.Delay(Day);
            return await flow.Step("mail", _ => NoteAsync(Describe(intent)));
        });

        Assert.Equal("pi_1 5", result);

        static string Describe(Stripe.PaymentIntent intent) => $"{intent.Id} {intent.Amount}";
    }

    [Fact]
    public async Task A_step_can_capture_a_part_of_an_earlier_result()
    {
        var result = await ResultOfAsync(async (flow, _) =>
        {
            var message = await flow.Step("model", _ => Task.FromResult(
                new ChatMessageContent(AuthorRole.Assistant, [new FunctionCallContent("weather", "trips", "1", new() { ["city"] = "Oslo" })])));
            var call = FunctionCallContent.GetFunctionCalls(message).Single();
            return await flow.Step("tool", _ => NoteAsync($"{call.Arguments!["city"]}"));
        });

        Assert.Equal("Oslo", result);
    }

    static async Task UseTwiceAsync<T>(Func<T> create, Func<T, object> use, string expected)
    {
        using var test = GrainTest.OfKinds((kinds, _) => kinds.AddWorkflows(() => new Using<T>(create, use)));
        var run = test.Workflow<Using<T>>("a");
        await run.StartAsync(0);
        Assert.Equal(expected, await run.GetResultAsync());
    }

    [Workflow("using")]
    sealed class Using<T>(Func<T> create, Func<T, object> use) : Workflow<int, string>
    {
        [NonSerialized]
        readonly T _own = create();

        public override async Task<string> RunAsync(WorkflowContext flow, int input)
        {
            await flow.Step("first", _ => Task.FromResult($"{use(_own)}"));
            return await flow.Step("second", _ => Task.FromResult($"{use(_own)}"));
        }
    }
}
