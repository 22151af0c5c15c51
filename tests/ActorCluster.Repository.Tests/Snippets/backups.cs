// The context of the snippets in docs/guides/backups.md. Each comment stands for the snippet that contains its text.
using ActorCluster.Client;

static class Operator
{
    static async Task BackUpAsync(ActorClusterClient client, CancellationToken ct)
    {
        /*Backups.TakeAsync*/
    }
}
