using ActorCluster.Hosting;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Node.Tests;

/// <summary>A one-node cluster in this process that opens every listener on loopback and requires no tokens.</summary>
public sealed class LoopbackNode : IAsyncLifetime
{
    public const string AllowedOrigin = "https://dashboard.example";
    public const string AllowedHost = "alias.example";

    readonly IHost _host;
    readonly Dictionary<string, HttpClient> _clients = new(StringComparer.Ordinal);
    readonly string _clusterPort;

    public LoopbackNode()
    {
        var options = RunningNode.Alone("n1", ActorClusterOptions.InMemory);
        options.DynamoDb = options.LegacyKeyValueApi = options.LegacyTableApi = "127.0.0.1:0";
        options.AllowedOrigins = [AllowedOrigin + "/", AllowedHost];
        _clusterPort = "http://" + options.Listen;
        Grpc = GrpcChannel.ForAddress(_clusterPort);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorCluster(options.CopyTo);
        _host = builder.Build();
    }

    public GrpcChannel Grpc { get; }

    /// <summary>Gets the client of a listener: http, dynamodb, keys, raft, tables or cluster.</summary>
    public HttpClient this[string listener] => _clients[listener];

    public async Task InitializeAsync()
    {
        await _host.StartAsync();
        var node = _host.Services.GetRequiredService<ClusterNode>();
        await node.Joined.WaitAsync(TimeSpan.FromSeconds(60));
        var services = _host.Services.GetServices<IHostedService>().ToList();
        Uri[] addresses =
        [
            services.OfType<HttpService>().Single().Address, node.DynamoDb!, .. services.OfType<LegacyService>().Single().Addresses,
            new(_clusterPort),
        ];
        foreach (var (name, address) in ((string[])["http", "dynamodb", "keys", "raft", "tables", "cluster"]).Zip(addresses))
            _clients[name] = new HttpClient { BaseAddress = address };
    }

    public async Task DisposeAsync()
    {
        foreach (var client in _clients.Values) client.Dispose();
        Grpc.Dispose();
        await _host.StopAsync();
        _host.Dispose();
    }
}

[CollectionDefinition(nameof(LoopbackNode))]
public sealed class LoopbackNodeCollection : ICollectionFixture<LoopbackNode>;
