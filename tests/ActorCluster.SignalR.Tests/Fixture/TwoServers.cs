using ActorCluster.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.SignalR.Tests;

/// <summary>A web server that hosts a node, and one that is only its client.</summary>
public sealed class TwoServers : IAsyncLifetime
{
    public HubServer Node { get; private set; } = null!;

    public HubServer Web { get; private set; } = null!;

    public IGrainCaller Grains => Node.Services.GetRequiredService<IGrainCaller>();

    public static IServiceCollection AddNode(IServiceCollection services, string address) => services.AddActorCluster(node =>
    {
        (node.Name, node.Listen, node.Seeds, node.Expect, node.Partitions) = ("n1", address, [address], 1, 1);
        (node.DataDirectory, node.RequestTimeout) = (ActorClusterOptions.InMemory, TimeSpan.FromMinutes(1));
    });

    public async Task InitializeAsync()
    {
        var address = Ports.TakeAddress();
        Node = await HubServer.StartAsync(services => AddNode(services, address).AddGrain<AnnouncerGrain>());
        Web = await HubServer.StartAsync(services => services.AddActorClusterClient([address], new() { RequestTimeout = TimeSpan.FromMinutes(1) }));
    }

    public async Task DisposeAsync()
    {
        await Web.DisposeAsync();
        await Node.DisposeAsync();
    }
}

[CollectionDefinition(nameof(TwoServers))]
public sealed class TwoServersCollection : ICollectionFixture<TwoServers>;
