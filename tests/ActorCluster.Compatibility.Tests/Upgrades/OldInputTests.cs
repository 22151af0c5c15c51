using ActorCluster.Grains;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Tests.Upgrades;

/// <summary>A node rejects JSON without a constructor parameter that a later version of the application has added.</summary>
public sealed class OldInputTests
{
    const string Partial = """{"Sku":"book","Count":2}""";

    [Fact]
    public async Task JSON_that_lacks_a_constructor_parameter_is_rejected()
    {
        var address = Ports.TakeAddress();
        await using var app = TestApplication.Of(
            services => services.AddGrain<GiftDeskGrain>().AddWorkflow<GiftWorkflow>(),
            node => node.Http = address);
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}"), Timeout = WaitTimeout };

        await PostAsync("grains/giftdesk/a/Place", Partial);
        await PostAsync("grains/giftdesk/a/PlaceAll", $$"""{"orders":[{{Partial}}],"days":1}""");
        await PostAsync("workflows/gift/a/start", Partial);
        await http.CallAsync("POST /v1/grains/giftdesk/a/Wrap", "{}").ReturnsAsync(400, "Size");

        var workflow = app.Grains.Workflow<GiftWorkflow>("b");
        await workflow.StartAsync(new GiftOrder("card", 1, IsGift: true));
        await http.CallAsync("POST /v1/workflows/gift/b/signal/GiftOrder", Partial).ReturnsAsync(200);
        await workflow.SignalAsync(new GiftOrder("pen", 1, IsGift: true));
        Assert.Equal("pen 1 True", await workflow.GetResultAsync(Soon));

        Task PostAsync(string path, string json) => http.CallAsync($"POST /v1/{path}", json).ReturnsAsync(400, "IsGift is missing");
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
