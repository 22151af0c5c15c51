using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Grains.Hosting;
using ActorCluster.Testing.Observers;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>Storage nodes without grain code, and the application nodes that a test starts.</summary>
sealed class SplitCluster(InProcessCluster storage, TimeProvider? time = null) : IAsyncDisposable
{
    public const string Application = "shop";

    readonly List<IAsyncDisposable> _started = [];
    int _applications;

    public InProcessCluster Storage => storage;

    /// <summary>Gets what the first storage node knows about application nodes.</summary>
    public ApplicationCatalog Catalog => storage.Nodes[0].Runtime.Hosts.Catalog.Applications;

    public static void AddKinds(GrainKinds kinds) =>
        kinds.Add<PurseGrain>("purse").Add<BulletinGrain>("bulletin").Add<TallyGrain>("tally").Add<LobbyGrain>("lobby").Add<DoublerGrain>("doubler");

    public static async Task<SplitCluster> StartAsync(int storageNodes = 1, Action<ActorClusterOptions>? configure = null) =>
        new(await InProcessCluster.StartAsync(storageNodes, configure: configure));

    /// <summary>Starts an application node, and waits until it has attached.</summary>
    public async Task<ClusterNode> AddAsync(Action<ActorClusterOptions>? configure = null, Action<GrainKinds>? kinds = null)
    {
        var node = await BeginAsync(configure, kinds);
        await node.Joined.WaitAsync(WaitTimeout);
        return node;
    }

    public async Task<ClusterNode> BeginAsync(Action<ActorClusterOptions>? configure = null, Action<GrainKinds>? kinds = null)
    {
        var options = new ActorClusterOptions
        {
            Storage = false,
            Name = $"app{++_applications}",
            Seeds = [storage.Addresses[0]],
            Application = Application,
            RequestTimeout = TimeSpan.FromSeconds(30),
            ShutdownTimeout = TimeSpan.FromSeconds(60),
        };
        configure?.Invoke(options);
        var registered = new GrainKinds();
        (kinds ?? AddKinds)(registered);
        var node = new ClusterNode(options, new ClusterNodeSetup { Kinds = registered, Time = time ?? TimeProvider.System });
        _started.Add(node);
        await node.StartAsync();
        return node;
    }

    public async Task<ActorClusterClient> ConnectAsync(string? token = null, TimeSpan? timeout = null)
    {
        var client = await ActorClusterClient.ConnectAsync(storage.Addresses, new() { RequestTimeout = timeout ?? WaitTimeout, Token = token });
        _started.Add(client);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _started) await process.DisposeAsync();
        await storage.DisposeAsync();
    }
}
