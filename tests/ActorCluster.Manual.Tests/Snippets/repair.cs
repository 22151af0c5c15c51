// The context of the snippets in docs/guides/repair.md. Each comment stands for the snippet that contains its text.
using ActorCluster.Client;
using ActorCluster.Grains;

static class Operators
{
    static async Task RepairAsync(ActorClusterClient client)
    {
        /*client.Repair*/
    }

    static void Configure(GrainKinds kinds)
    {
        /*TimeToLive*/
    }
}
