using ActorCluster.Grains;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Tests.Upgrades;

/// <summary>A caller may send JSON without a constructor parameter that a later version of the application has added.</summary>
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
