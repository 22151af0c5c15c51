// The context of the snippets in docs/guides/keys.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Calls;
using ActorCluster.Client;

static class Callers
{
    static async Task KeysAsync(ActorClusterClient client, byte[] bytes, byte[] oldBytes, byte[] newBytes, CancellationToken ct)
    {
        /*var kv = client.Kv*/
        /*kv.ExtendAsync*/
        /*kv.ScanAsync*/
    }

    static async Task LockAsync(KeyOperations kv, CancellationToken ct)
    {
        /*kv.LockAsync*/
    }

    static async Task LeaseAsync(KeyOperations kv, byte[] address, CancellationToken ct)
    {
        /*kv.Leases.HoldAsync*/
    }

    static Task ServeAsync(CancellationToken lost) => Task.Delay(-1, lost);

    static Task WriteReportAsync(ulong token, CancellationToken lost) => Task.Delay((int)token, lost);
}
