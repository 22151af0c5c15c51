using ActorCluster.Client;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Remoting.Tests.Tls;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Three standalone storage nodes that require TLS and tokens, and the application nodes that a test starts.</summary>
sealed class SplitCluster(string program, TestNetwork? network) : IAsyncDisposable
{
    public const int StorageNodes = 3;

    const int Partitions = 3;
    const string MemberName = "storage";

    /// <summary>The limit for every wait. Eight nodes that start together on a busy machine need minutes.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>
    /// A busy machine stalls a process for longer than the default timeouts, which causes a correct election. With these settings, only a storage
    /// node that is silent for five seconds does.
    /// </summary>
    public static readonly string[] Timeouts = ["--election-ticks-min", "100", "--probe-misses", "20"];

    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-split-");
    readonly TestAuthority _authority = new("the cluster");
    ProcessCluster? _storage;
    ActorClusterClient? _client;
    string _applicationToken = "";
    string _initialStorage = "";
    int _applicationNodes;

    /// <summary>Gets an operator's client. Its requests outlast every fault.</summary>
    public ActorClusterClient Client => _client!;

    public IReadOnlyList<NodeProcess> Storage => _storage!.Nodes;

    /// <summary>Gets or sets the function that returns additional arguments for an application node.</summary>
    public Func<NodeSettings, string[]> Arguments { get; set; } = _ => [];

    /// <summary>Gets or sets the path at which the application reports its health.</summary>
    public string HealthPath { get; set; } = "/health";

    /// <summary>Starts the storage nodes, and waits until their leaders are in place.</summary>
    /// <param name="program">The program of the application nodes.</param>
    /// <param name="network">The network, whose first hosts get the storage nodes, or null for loopback.</param>
    /// <param name="more">Additional options for the storage nodes.</param>
    public static async Task<SplitCluster> StartAsync(string program, TestNetwork? network = null, params string[] more)
    {
        var cluster = new SplitCluster(program, network);
        try
        {
            await cluster.StartStorageAsync(more);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts an application node. Its <see cref="NodeSettings.Address"/> is that of its HTTP server.</summary>
    /// <param name="host">Its host in the network.</param>
    /// <param name="version">The version of the application.</param>
    /// <param name="heapBytes">Its heap limit, or 0 for no limit.</param>
    public NodeProcess Add(int host = StorageNodes, string version = "1.0", long heapBytes = 0)
    {
        var (name, address, http) = ($"a{++_applicationNodes}", network?.AddressOf(host) ?? "127.0.0.1", Ports.Take());
        var tls = WriteClientFiles(name);
        var settings = _storage!.Nodes[0].Settings with
        {
            Name = name,
            Host = address,
            Port = http,
            HttpPort = http,
            Within = network?.On(host) ?? [],
            HeapBytes = heapBytes,
            Program = program,
            Application = new()
            {
                ["Storage"] = "false",
                ["Name"] = name,
                ["Seeds"] = string.Join(',', _storage.Addresses),
                ["Http"] = $"{address}:{http}",
                ["ApplicationVersion"] = version,
                ["ApplicationToken"] = _applicationToken,
                ["TlsCertificate"] = tls.Certificate,
                ["TlsKey"] = tls.Key,
                ["TlsAuthority"] = tls.Authority,
                ["TlsMemberName"] = MemberName,
                ["RequestTimeout"] = "1m",
                ["ShutdownTimeout"] = "25s",
                ["StopDelay"] = "1s",
            },
        };
        return _storage.StartOther(settings with { More = Arguments(settings) });
    }

    /// <summary>Waits until the nodes are ready, and every storage node reports them and no others as attached.</summary>
    public Task AttachedAsync(IReadOnlyList<NodeProcess> nodes) => EventuallyAsync(async () =>
    {
        foreach (var node in nodes)
        {
            Assert.True(node.IsRunning, $"{node.Name} exited unexpectedly:\n{node.Log()}");
            if (await node.Http.ProbeAsync(HealthPath) is { } problem) return $"{node.Name} is not ready: {problem}";
        }

        foreach (var address in _storage!.Addresses)
        {
            var attached = (await Client.Admin.DeploymentAsync(address)).Nodes.Where(node => node.IsApplicationNode).Select(node => node.Name);
            if (!attached.ToHashSet().SetEquals(nodes.Select(node => node.Name))) return $"{address} reports [{string.Join(", ", attached)}]";
        }

        return null;
    });

    /// <summary>Waits until the report of the deployment meets a condition.</summary>
    public Task ReportsAsync(string expected, Func<DeploymentReport, bool> condition) => EventuallyAsync(
        async () => await Client.Admin.DeploymentAsync() is var report && condition(report) ? null : $"expected {expected}: {report.Applications}");

    /// <summary>Waits for a condition, and fails immediately if a storage node exits.</summary>
    public Task EventuallyAsync(Func<Task<string?>> problem) => _storage!.EventuallyAsync(problem, Patience);

    /// <summary>Returns the responses of the storage nodes to a health check, all of which must be successful.</summary>
    public async Task<string> StorageHealthAsync()
    {
        var responses = await Task.WhenAll(_storage!.Nodes.Select(node => node.Http.HealthAsync()));
        Assert.All(responses, response => Assert.True(response.IsOk, response.Body));
        return string.Join('\n', responses.Select(response => response.Body));
    }

    /// <summary>Asserts that the storage nodes are healthy, and that since their start no election has happened and no replica has moved.</summary>
    public async Task AssertStorageUndisturbedAsync()
    {
        await StorageHealthAsync();
        await EventuallyAsync(() => ClusterHealth.FindProblemAsync(Storage));
        Assert.Equal(_initialStorage, await DescribeStorageAsync());
    }

    public string Logs() => _storage!.Logs();

    public async ValueTask DisposeAsync()
    {
        if (_client is not null) await _client.DisposeAsync();
        _storage?.Dispose();
        _directory.Delete(recursive: true);
    }

    async Task StartStorageAsync(string[] more)
    {
        var secret = Path.Combine(_directory.FullName, "secret");
        await File.WriteAllTextAsync(secret, TestSecret.Text);
        var tls = _authority.Write(Path.Combine(_directory.FullName, MemberName), _authority.Sign(MemberName));
        string[] options =
        [
            "--tls-certificate", tls.Certificate, "--tls-key", tls.Key, "--tls-authority", tls.Authority, "--tls-member-name", MemberName,
            "--tokens", "true", "--cluster-secret", secret, .. Timeouts, .. more,
            .. more.Contains("--leader-balance-after") ? [] : (string[])["--leader-balance-after", "100ms"],
        ];
        _storage = await new ProcessClusterBuilder(Partitions, options)
        {
            Nodes = StorageNodes,
            Network = network,
            Configure = node => node with { Token = TestSecret.Text },
        }.StartAsync();

        var clientOptions = new ActorClusterClientOptions { Tls = WriteClientFiles("operator"), Token = TestSecret.Text, RequestTimeout = Patience };
        await using (var first = await ActorClusterClient.ConnectAsync(_storage.Addresses, clientOptions))
        {
            _applicationToken = await first.Access.CreateAsync("application", AccessRole.Application);
            clientOptions = clientOptions with { Token = await first.Access.CreateAsync("operator", AccessRole.Operator) };
        }

        _client = await ActorClusterClient.ConnectAsync(_storage.Addresses, clientOptions);
        await _storage.BalanceLeadersAsync();
        await _storage.AgreeOnLeadersAsync();
        _initialStorage = await DescribeStorageAsync();
    }

    /// <summary>Describes the term and the leader of every replica, and the partition map with its version.</summary>
    async Task<string> DescribeStorageAsync()
    {
        var lines = new List<string>();
        foreach (var address in _storage!.Addresses)
        {
            var groups = (await Client.Admin.GroupsAsync(address)).Groups_.OrderBy(group => group.Id);
            lines.AddRange(groups.Select(group => $"{group.Name} at {address}: term {group.Term} of {group.LeaderName}"));
        }

        var map = await Client.Admin.PartitionsAsync();
        return string.Join('\n', [.. lines, $"map {map.Version}", .. map.Partitions_.Select(info => info.Partition.ToString())]);
    }

    TlsFiles WriteClientFiles(string name) =>
        _authority.Write(Path.Combine(_directory.FullName, name), _authority.SignForClientsOnly(name)) with { PeerName = MemberName };
}
