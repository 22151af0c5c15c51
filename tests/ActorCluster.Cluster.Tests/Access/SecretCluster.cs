using ActorCluster.Client;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Nodes in this process whose settings for access can change from one start to the next.</summary>
sealed class SecretCluster : IAsyncDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-secret-");
    readonly List<ActorClusterClient> _clients = [];
    Action<ActorClusterOptions>? _configure;
    InProcessCluster _cluster = null!;

    public IReadOnlyList<ClusterNode> Nodes => _cluster.Nodes;

    public IReadOnlyList<string> Addresses => _cluster.Addresses;

    public string SecretFile => Path.Combine(_directory.FullName, "secret");

    /// <summary>Starts nodes whose only setting for access is the secret, unless the callback changes that.</summary>
    public static async Task<SecretCluster> StartAsync(int nodes, Action<ActorClusterOptions>? configure = null)
    {
        var cluster = new SecretCluster { _configure = configure };
        await File.WriteAllTextAsync(cluster.SecretFile, TestSecret.Text);
        cluster._cluster = await InProcessCluster.StartAsync(nodes, configure: options =>
        {
            options.ClusterSecret = cluster.SecretFile;
            cluster._configure?.Invoke(options);
        });
        return cluster;
    }

    /// <summary>Stops a node if it runs, and starts it with the secret and the given changes.</summary>
    public async Task RestartAsync(int node, Action<ActorClusterOptions>? configure = null)
    {
        await Nodes[node].PrepareStopAsync();
        await Nodes[node].StopAsync();
        _configure = configure;
        var started = _cluster.Nodes[node] = await _cluster.StartNodeAsync(node);
        await started.Joined.WaitAsync(WaitTimeout);
        await UntilAsync(() => started.Membership.Current.Find(started.Uid)?.Node.Incarnation == started.Membership.Incarnation);
    }

    public async Task RestartAllAsync(Action<ActorClusterOptions>? configure = null)
    {
        for (var node = 0; node < Nodes.Count; node++) await RestartAsync(node, configure);
    }

    /// <summary>Starts one more node, without waiting for it to join.</summary>
    public async Task<ClusterNode> AddAsync(Action<ActorClusterOptions>? configure = null)
    {
        _configure = configure;
        _cluster.Nodes.Add(await _cluster.StartNodeAsync(Nodes.Count));
        return Nodes[^1];
    }

    public async Task<ActorClusterClient> ConnectAsync(string? token, int? node = null)
    {
        _clients.Add(await ActorClusterClient.ConnectAsync(
            node is { } only ? [Addresses[only]] : Addresses, new() { Token = token, RequestTimeout = WaitTimeout }));
        return _clients[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients) await client.DisposeAsync();
        await _cluster.DisposeAsync();
        _directory.Delete(recursive: true);
    }
}
