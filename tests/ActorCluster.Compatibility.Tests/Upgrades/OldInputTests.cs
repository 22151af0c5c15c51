using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Tests.Upgrades;

/// <summary>The JSON and the settings that release 0.4.0 accepted are still accepted.</summary>
public sealed class OldInputTests
{
    const string Partial = """{"Sku":"book","Count":2}""";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task JSON_can_lack_a_constructor_parameter_unless_the_node_is_strict(bool isStrict)
    {
        var address = Ports.TakeAddress();
        await using var app = TestApplication.Of(
            services => services.AddGrain<GiftDeskGrain>().AddWorkflow<GiftWorkflow>(),
            node => (node.Http, node.StrictJson) = (address, isStrict));
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}"), Timeout = WaitTimeout };

        await PostAsync("grains/giftdesk/a/Place", Partial, "book 2 False");
        await PostAsync("grains/giftdesk/a/PlaceAll", $$"""{"orders":[{{Partial}}],"days":1}""", "book 2 False");
        await PostAsync("workflows/gift/a/start", Partial, "");
        await http.CallAsync("POST /v1/grains/giftdesk/a/Wrap", "{}").ReturnsAsync(400, "Size");

        var workflow = app.Grains.Workflow<GiftWorkflow>("b");
        await workflow.StartAsync(new GiftOrder("card", 1, IsGift: true));
        await http.CallAsync("POST /v1/workflows/gift/b/signal/GiftOrder", Partial).ReturnsAsync(200);
        if (isStrict) await workflow.SignalAsync(new GiftOrder("pen", 1, IsGift: true));
        Assert.Equal(isStrict ? "pen 1 True" : "book 2 False", await workflow.GetResultAsync(Soon));

        Task PostAsync(string path, string json, string reply) =>
            http.CallAsync($"POST /v1/{path}", json).ReturnsAsync(isStrict ? 400 : 200, isStrict ? "IsGift is missing" : reply);
    }

    [Fact]
    public async Task A_node_and_a_client_read_a_duration_with_one_colon_as_hours_and_minutes_and_log_that()
    {
        var address = Ports.TakeAddress();
        var settings = new ConfigurationBuilder()
            .AddCommandLine(["Node:GrainIdle=00:30", "Node:GracePeriod=00:30:00", $"Client:Seeds={address}", "Client:RequestTimeout=0:02"])
            .Build();
        await using var app = TestApplication.Of(
            services => services.AddActorCluster(settings.GetSection("Node")).AddActorClusterClient(settings.GetSection("Client")),
            node => (node.Listen, node.Seeds) = (address, [address]));
        await app.StartAsync();

        Assert.Equal(TimeSpan.FromMinutes(30), app.Host.Services.GetRequiredService<IOptions<ActorClusterOptions>>().Value.GrainIdle);
        Assert.Collection(
            app.Log.Select(entry => entry.Text).Where(text => text.Contains("is read as", StringComparison.Ordinal)).Order(StringComparer.Ordinal),
            text => Assert.StartsWith("GrainIdle is \"00:30\", which is read as hours and minutes: 30 minutes.", text),
            text => Assert.StartsWith("RequestTimeout is \"0:02\", which is read as hours and minutes: 2 minutes.", text));
    }
}

public sealed record GiftOrder(string Sku, int Count, bool IsGift)
{
    public override string ToString() => $"{Sku} {Count} {IsGift}";
}

public sealed record GiftBox
{
    public required int Size { get; init; }
}

public interface IGiftDesk : IGrain
{
    Task<string> Place(GiftOrder order);

    Task<string> PlaceAll(GiftOrder[] orders, int days);

    Task Wrap(GiftBox box);
}

public sealed class GiftDeskGrain : Grain<List<GiftOrder>>, IGiftDesk
{
    public Task<string> Place(GiftOrder order) => Task.FromResult(order.ToString());

    public Task<string> PlaceAll(GiftOrder[] orders, int days) => Place(orders[0]);

    public Task Wrap(GiftBox box) => Task.CompletedTask;
}

[Workflow("gift")]
public sealed class GiftWorkflow : Workflow<GiftOrder, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, GiftOrder input) => (await flow.WaitForSignal<GiftOrder>()).ToString();
}
