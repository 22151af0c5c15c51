using ActorCluster.Hosting;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Node.Tests;

/// <summary>A one-node cluster in this process that opens every listener on loopback and requires no tokens.</summary>
public sealed class OpenListeners() : SharedCluster(new ClusterBuilder().InMemory().Partitions(1).Http().Options(options =>
{
    options.DynamoDb = options.LegacyKeyValueApi = options.LegacyTableApi = "127.0.0.1:0";
    options.AllowedOrigins = [AllowedOrigin + "/", AllowedHost];
}))
{
    public const string AllowedOrigin = "https://dashboard.example";
    public const string AllowedHost = "alias.example";

    readonly Dictionary<string, HttpClient> _clients = new(StringComparer.Ordinal);

    public GrpcChannel Grpc => field ??= GrpcChannel.ForAddress($"http://{Address}");

    /// <summary>Gets the client of a listener: http, dynamodb, keys, raft, tables or cluster.</summary>
    public HttpClient this[string listener] => _clients[listener];

    public override async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.Values) client.Dispose();
        Grpc.Dispose();
        await base.DisposeAsync();
    }

    protected override Task PrepareAsync()
    {
        var legacy = HostOf(Node).Services.GetServices<IHostedService>().OfType<LegacyService>().Single();
        Uri[] addresses = [new($"http://{HttpAddress()}"), Node.DynamoDb!, .. legacy.Addresses, new($"http://{Address}")];
        foreach (var (name, address) in ((string[])["http", "dynamodb", "keys", "raft", "tables", "cluster"]).Zip(addresses))
            _clients[name] = new HttpClient { BaseAddress = address };
        return Task.CompletedTask;
    }
}

[CollectionDefinition(nameof(OpenListeners))]
public sealed class OpenListenersCollection : ICollectionFixture<OpenListeners>;
