using ActorCluster.Protocol.Grains;

namespace ActorCluster.Client.Tests;

public sealed class DisposalTests
{
    [Fact]
    public async Task A_disposed_client_keeps_no_memory()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var clients = new List<WeakReference>();
        for (var i = 0; i < 5; i++) clients.Add(await UseClientAsync(cluster));

        // Timers that the process shares can capture the context of the first client.
        await UntilAsync(() =>
        {
            GC.Collect();
            return !clients.Skip(1).Any(system => system.IsAlive);
        });
    }

    static async Task<WeakReference> UseClientAsync(InProcessCluster cluster)
    {
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout });
        await client.Grains.CallAsync<CounterValue>("counter", "visits", new CounterAdd { Amount = 1 });
        return new WeakReference(client.System);
    }
}
