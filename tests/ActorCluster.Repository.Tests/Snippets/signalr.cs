// The context of the snippets in docs/guides/signalr.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;
using Microsoft.AspNetCore.Builder;

public sealed class ShopHub : Hub;

public interface IOrder : IGrain
{
    Task Ship();
}

public sealed class OrderState
{
    public string Customer { get; set; } = "";

    public bool IsShipped { get; set; }
}

/*class OrderGrain*/

static class Startup
{
    static void Configure(WebApplicationBuilder builder)
    {
        /*AddActorCluster();*/
        /*options.HubName*/
    }
}
