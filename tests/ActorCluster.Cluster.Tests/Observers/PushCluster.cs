using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Topics;
using ActorCluster.Testing.Observers;

namespace ActorCluster.Cluster.Tests.Observers;

/// <summary>A node and a client. One node has no election, so tests can expect every notification.</summary>
public sealed class PushCluster : IAsyncLifetime
{
    internal static readonly ActorClusterClientOptions Patient = new() { RequestTimeout = WaitTimeout, AttemptTimeout = WaitTimeout };

    InProcessCluster _cluster = null!;

    public ClusterNode Node => _cluster.Nodes[0];

    public IReadOnlyList<string> Addresses => _cluster.Addresses;

    public ActorClusterClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        _cluster = await InProcessCluster.StartAsync(
            1, kinds => kinds.Add<BulletinGrain>("bulletin").Add<PostmanGrain>("postman"), o => o.DataDirectory = ActorClusterOptions.InMemory);
        Client = await ActorClusterClient.ConnectAsync(Addresses, Patient);
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await _cluster.DisposeAsync();
    }
}
