using System.Text.Json.Serialization;

namespace ActorCluster.Workflows.Tests.Changes;

public sealed class ExcludedFieldTests : ChangeTest
{
    [Fact]
    public async Task An_excluded_client_logs_in_again_and_its_token_is_not_in_the_history()
    {
        await StartAsync(() => new ExcludesToken(Gateway));

        await AssertCompletesAsync("");
        Assert.Equal(2, Gateway.Logins);
        Assert.DoesNotContain("secret", await HistoryAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_property_a_scalar_and_another_reference_to_the_client_are_excluded_too()
    {
        await StartAsync(() => new ExcludesAll(Gateway));

        await AssertCompletesAsync("pushed");
        Assert.Equal(3, Gateway.Logins);
        Assert.DoesNotContain("secret", await HistoryAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_attribute_lets_a_paused_instance_continue()
    {
        await StartAsync(() => new RendersText());
        await AssertPausesAsync("[NonSerialized]");

        Deploy(() => new ExcludesText());
        await Run.ResumeAsync();

        Assert.Equal("hello", await Run.GetResultAsync());
    }

    [Workflow("main")]
    sealed class ExcludesAll(Gateway gateway) : Observed
    {
        [NonSerialized]
        string? _token;

        [field: NonSerialized]
        Sdk First { get; } = new(gateway);

        [JsonIgnore]
        Sdk Second { get; } = new(gateway);

        protected override async Task<string> WorkAsync(WorkflowContext flow)
        {
            var second = Second;
            await flow.Step("first", _ => First.PushAsync());
            await flow.Step("second", _ => second.PushAsync());
            await flow.Step("third", _ => Task.FromResult((_token ??= gateway.LogIn()).Length));
            return "pushed";
        }
    }
}
