// The context of the snippets in docs/guides/push.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;

/*interface IViewer*/
/*record OrderPlaced*/
/*class CustomerSalesGrain*/

static class Clients
{
    static async Task RunAsync(IGrainCaller grains, IViewer viewer, CancellationToken ct)
    {
        /*var room*/
        /*grains.SubscribeAsync*/
        /*var orders*/
    }
}
