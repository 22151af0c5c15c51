// The context of the snippets in docs/guides/repair.md. Each comment stands for the snippet that contains its text.
using ActorCluster.Client;

static class Operator
{
    static async Task RepairAsync(ActorClusterClient client, CancellationToken ct)
    {
        /*ReplaceStateAsync*/
        /*Transfer.ExportAsync*/
    }
}
