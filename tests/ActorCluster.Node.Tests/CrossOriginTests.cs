using ActorCluster.Protocol.V1;
using ActorCluster.Testing.Http;
using Grpc.Core;
using Service = ActorCluster.Protocol.V1;

namespace ActorCluster.Node.Tests;

/// <summary>A node without tokens rejects web pages of other origins on every listener.</summary>
[Collection(nameof(OpenListeners))]
public sealed class CrossOriginTests(OpenListeners node)
{
    const string Foreign = "Origin: http://other.example";
    const string Setting = "AllowedOrigins";

    static readonly string[] ListTables = ["X-Amz-Target: DynamoDB_20120810.ListTables", "Content-Type: application/x-amz-json-1.0"];

    public static TheoryData<string, string, string?> Listeners => new()
    {
        { "http", "PUT /v1/kv/origin", "v" },
        { "http", "GET /dashboard", null },
        { "http", "GET /metrics", null },
        { "dynamodb", "POST /", "{}" },
        { "keys", "GET /health", null },
        { "raft", "GET /raft/status", null },
        { "tables", "GET /status", null },
    };

    [Fact]
    public async Task A_page_of_another_origin_cannot_drop_a_table()
    {
        await node["http"].CallAsync("PUT /v1/tables/precious?partitionKey=pk").ReturnsAsync(200);

        await node["tables"].CallAsync("POST /delete-table", """{"table_name":"precious"}""", Foreign, "Content-Type: text/plain").ReturnsAsync(403);

        await node["http"].CallAsync("GET /v1/tables/precious").ReturnsAsync(200);
        await node["http"].CallAsync("GET /dashboard/stream", null, Foreign).ReturnsAsync(403, Setting);
    }

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task Foreign_origins_and_hosts_are_rejected_with_the_name_of_the_setting(string listener, string line, string? body)
    {
        var own = node[listener].BaseAddress!;
        string[][] requests =
        [
            [Foreign],
            ["Origin: null"],
            [$"Origin: http://127.0.0.1:{own.Port + 1}"],
            [$"Origin: https://{own.Authority}", "Sec-Fetch-Site: cross-site"],
            [$"Origin: {OpenListeners.AllowedOrigin}:8443"],
            [Foreign, "X-Forwarded-Host: other.example", "X-Dashboard-Url: http://other.example/"],
            ["Host: rebound.example"],
            ["Host: localhost.rebound.example"],
            ["Host: rebound.example", "Origin: http://rebound.example"],
        ];
        foreach (var headers in requests) await CallAsync(listener, line, body, headers).ReturnsAsync(403, Setting);
    }

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task Programs_own_pages_and_allowed_names_are_served(string listener, string line, string? body)
    {
        string[][] requests =
        [
            [],
            [$"Origin: http://{node[listener].BaseAddress!.Authority}"],
            ["Origin: https://proxy.example", "Sec-Fetch-Site: same-origin"],
            [$"Origin: {OpenListeners.AllowedOrigin}"],
            ["Host: dashboard.example", $"Origin: {OpenListeners.AllowedOrigin}"],
            [$"Host: {OpenListeners.AllowedHost}:81"],
            ["Host: LOCALHOST:1"],
            ["Host: app.localhost"],
            ["Host: [::1]:8080"],
            ["Host: 192.0.2.1"],
            ["Host: n1:8080"],
        ];
        foreach (var headers in requests) await CallAsync(listener, line, body, headers).ReturnsAsync(200);
    }

    [Fact]
    public async Task The_cluster_port_rejects_pages_but_not_clients_that_use_another_name()
    {
        var keys = new Service.Keys.KeysClient(node.Grpc);
        var request = new GetKeyRequest { Key = "a" };

        var rejected = await Assert.ThrowsAsync<RpcException>(async () => await keys.GetAsync(request, [new("origin", "http://other.example")]));

        Assert.Equal(StatusCode.PermissionDenied, rejected.StatusCode);
        Assert.Contains(Setting, rejected.Status.Detail, StringComparison.Ordinal);
        Assert.False((await keys.WithHost("upstream.example").GetAsync(request)).Found);
    }

    [Theory]
    [InlineData("https://a.example/dashboard")]
    [InlineData("ftp://a.example")]
    [InlineData("*.example")]
    [InlineData("a.example:8080")]
    public void An_entry_that_could_never_match_is_a_settings_error(string entry)
    {
        ActorClusterSettings.Read(setting => setting.Field == Setting ? entry : null, out var problems);
        Assert.Equal(entry, Assert.Single(problems, problem => problem.Field == Setting).Value);
    }

    Task<(int Status, string Body)> CallAsync(string listener, string line, string? body, string[] headers) =>
        node[listener].CallAsync(line, body, listener == "dynamodb" ? [.. headers, .. ListTables] : headers);
}
