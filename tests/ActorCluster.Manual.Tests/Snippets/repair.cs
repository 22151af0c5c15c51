// The context of the snippets in docs/guides/repair.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Client;

static class Operators
{
    static async Task RepairAsync(ActorClusterClient client)
    {
        /*client.Repair*/
    }
}
