using System.Net.Http.Headers;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Two nodes that require tokens, with all their APIs enabled and one token per role.</summary>
public sealed class TokensCluster : IAsyncLifetime
{
    public static readonly string[] Roles = ["reader", "writer", "operator"];

    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    readonly string _secret = Path.GetTempFileName();
    readonly List<HttpServer> _http = [];
    readonly Dictionary<string, string> _tokens = new(StringComparer.Ordinal);
    InProcessCluster _cluster = null!;

    public IReadOnlyList<ClusterNode> Nodes => _cluster.Nodes;

    public Action<GrainKinds> Kinds { get; init; } = kinds => kinds.Add<BoardGrain>("board").Add<Typed.PipeGrain<int>>("pipe-int32");

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_secret, TestSecret.Text);
        _cluster = await InProcessCluster.StartAsync(2, Kinds, o =>
        {
            (o.DataDirectory, o.DynamoDb) = (ActorClusterOptions.InMemory, "127.0.0.1:0");
            (o.Tokens, o.ClusterSecret) = (true, _secret);
        });
        foreach (var node in Nodes)
        {
            var operations = new NodeOperations(node);
            var api = new HttpApi(
                new HttpApiSettings(node.Name, Patience, Metrics: false, Guard: node.Access.Guard),
                operations,
                operations,
                TimeProvider.System,
                NullLoggerFactory.Instance);
            _http.Add(new HttpServer(
                api, new HostPort("127.0.0.1", 0), tls: null, MemoryBudget.OfProcess(), TimeProvider.System, NullLoggerFactory.Instance));
            await _http[^1].StartAsync(default);
        }

        await using var first = await ConnectAsync(0, TestSecret.Text);
        _tokens["operator"] = await first.Access.CreateAsync("operator", AccessRole.Operator);
        await using var me = await ConnectAsync(1, "operator");
        foreach (var role in Roles[..2]) await CreateAsync(me, role, Enum.Parse<AccessRole>(role, ignoreCase: true));
    }

    public async Task DisposeAsync()
    {
        foreach (var server in _http) await server.DisposeAsync();
        await _cluster.DisposeAsync();
        File.Delete(_secret);
    }

    public async Task CreateAsync(ActorClusterClient by, string name, AccessRole role, AccessLimits? limits = null) =>
        _tokens[name] = await by.Access.CreateAsync(name, role, limits);

    public Task<ActorClusterClient> ConnectAsync(int node, string? token) =>
        ActorClusterClient.ConnectAsync([Nodes[node].System.Address], new() { RequestTimeout = Patience, Token = TokenOf(token) });

    /// <summary>A client of a node's HTTP API.</summary>
    public HttpClient Http(int node, string? token)
    {
        var client = new HttpClient { BaseAddress = _http[node].Addresses[0] };
        if (token is not null) client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", TokenOf(token));
        return client;
    }

    /// <summary>Returns the options for a gRPC call with the given token.</summary>
    public CallOptions Grpc(string? token) =>
        new(token is null ? [] : new Metadata { { "authorization", "Bearer " + TokenOf(token) } }, DateTime.UtcNow + Patience);

    /// <summary>Sends a DynamoDB operation to a node.</summary>
    /// <returns>The error's name, or an empty string if the operation succeeded.</returns>
    public async Task<string> DynamoDbAsync(int node, string? token, string operation, string body)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, Nodes[node].DynamoDb) { Content = new StringContent(body) };
        request.Headers.Add("X-Amz-Target", "DynamoDB_20120810." + operation);
        if (token is not null) request.Headers.Add("X-Amz-Security-Token", TokenOf(token));
        using var answer = await http.SendAsync(request);
        if (answer.IsSuccessStatusCode) return "";
        using var error = System.Text.Json.JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        var type = error.RootElement.GetProperty("__type").GetString()!.Split('#')[^1];
        Assert.True(type != "InternalServerError", error.RootElement.ToString());
        return type;
    }

    /// <summary>A counter with a read-only method.</summary>
    sealed class BoardGrain : ReplicatedGrain<CounterState>
    {
        public BoardGrain()
        {
            On<CounterAdd>(add => new CounterValue { Value = State.Value += add.Amount });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }

    public string? TokenOf(string? name) => name is null ? null : _tokens.GetValueOrDefault(name, name);
}
