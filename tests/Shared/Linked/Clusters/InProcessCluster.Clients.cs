using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using ActorCluster.Client;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Testing;

// The clients, tokens and HTTP requests of a cluster. A parameter named token takes the name of one that was created here, or any token's text.
public partial class InProcessCluster
{
    readonly ConcurrentQueue<ActorClusterClient> _clients = new();
    readonly ConcurrentQueue<HttpClient> _httpClients = new();
    readonly ConcurrentDictionary<string, string> _tokens = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<string, string> _httpAddresses = new(StringComparer.Ordinal);
    ActorClusterClient? _client;

    /// <summary>Gets the cluster's own client, which is an operator's if the cluster requires tokens.</summary>
    public ActorClusterClient Client => _client ?? throw new InvalidOperationException("The cluster has no client. Build it with Connected.");

    /// <summary>Connects a client, which is disposed of with the cluster at the latest.</summary>
    /// <param name="token">The client's token, or null for none.</param>
    /// <param name="node">The number of its only seed, or null for all members.</param>
    /// <param name="timeout">Its request timeout, or null for <see cref="Wait.WaitTimeout"/>.</param>
    public Task<ActorClusterClient> ConnectAsync(string? token = null, int? node = null, TimeSpan? timeout = null) =>
        ConnectWithAsync(new() { Token = TokenOf(token), RequestTimeout = timeout ?? WaitTimeout }, node);

    /// <summary>Connects a client with other options, which is disposed of with the cluster at the latest.</summary>
    public async Task<ActorClusterClient> ConnectWithAsync(ActorClusterClientOptions options, int? node = null)
    {
        var client = await ActorClusterClient.ConnectAsync(node is { } only ? [Addresses[only]] : Addresses, options);
        _clients.Enqueue(client);
        return client;
    }

    /// <summary>Creates a token through <see cref="Client"/>, and returns its text.</summary>
    public async Task<string> CreateTokenAsync(string name, AccessRole role, AccessLimits? limits = null) =>
        _tokens[name] = await Client.Access.CreateAsync(name, role, limits);

    [return: NotNullIfNotNull(nameof(token))]
    public string? TokenOf(string? token) => token is null ? null : _tokens.GetValueOrDefault(token, token);

    /// <summary>Returns the options of a gRPC call with a token.</summary>
    public Grpc.Core.CallOptions GrpcAs(string? token) =>
        new(token is null ? [] : [new("authorization", $"Bearer {TokenOf(token)}")], DateTime.UtcNow + WaitTimeout);

    /// <summary>Returns the address of a member's HTTP API, as <c>host:port</c>.</summary>
    public string HttpAddress(int node = 0) => HttpAddressOf($"n{node + 1}");

    /// <summary>Creates a client of a member's HTTP API, which is disposed of with the cluster at the latest.</summary>
    public HttpClient Http(int node = 0, string? token = null)
    {
        var client = new HttpClient { BaseAddress = new Uri($"http://{HttpAddress(node)}"), Timeout = WaitTimeout };
        if (token is not null) client.DefaultRequestHeaders.Authorization = new("Bearer", TokenOf(token));
        _httpClients.Enqueue(client);
        return client;
    }

    /// <summary>Sends one request to a member's HTTP API.</summary>
    public async Task<(HttpStatusCode Status, string Body)> HttpAsync(
        string method, string path, string? token = "operator", int node = 0, string? body = null, string? idempotencyKey = null)
    {
        using var client = Http(node, token);
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : new StringContent(body) };
        if (idempotencyKey is not null) request.Headers.Add("Idempotency-Key", idempotencyKey);
        using var response = await client.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    string HttpAddressOf(string name) => _httpAddresses.GetOrAdd(name, _ => Ports.TakeAddress());

    async Task ConnectOwnClientAsync()
    {
        if (Builder.HasOperator)
        {
            await using var first = await ConnectAsync(TestSecret.Text);
            _tokens["operator"] = await first.Access.CreateAsync("operator", AccessRole.Operator);
        }

        var token = Builder.HasOperator ? TokenOf("operator") : Builder.HasSecret ? TestSecret.Text : null;
        if (Builder.ClientOptions is { } options) _client = await ConnectWithAsync(options with { Token = token });
    }

    async Task DisconnectAsync()
    {
        while (_httpClients.TryDequeue(out var http)) http.Dispose();
        while (_clients.TryDequeue(out var client)) await client.DisposeAsync();
    }
}
