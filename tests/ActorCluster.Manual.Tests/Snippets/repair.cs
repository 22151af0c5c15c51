// The context of the snippets in docs/guides/repair.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Client;
using ActorCluster.Grains;
using Microsoft.Extensions.Hosting;

sealed class Cart;

sealed class CartGrain : Grain<Cart>;

static class Operators
{
    static async Task RepairAsync(ActorClusterClient client)
    {
        /*client.Repair*/
    }

    static void Configure(HostApplicationBuilder builder)
    {
        /*TimeToLive*/
    }
}
