using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace EdgeControlPlane.Tests;

/// <summary>The control plane stores what a request or a setting says, or rejects it.</summary>
[Collection(nameof(ControlPlane))]
public sealed class RequestInputTests(ControlPlane plane)
{
    [Fact]
    public async Task Telemetry_is_stored_as_given_or_rejected()
    {
        var (id, token) = await plane.CreateAsync<RegisteredDevice>("/api/v1/devices/register", new RegisterDevice("d", "meter", "roof"));
        var reply = await SendAsync<TelemetryReply>(HttpStatusCode.OK, "\"valeu\":1", "\"value\":0");
        Assert.Equal((1, "value is missing"), (reply.Inserted, reply.Errors?["0"]));
        foreach (var rounded in new[] { "9007199254740993", "\"9007199254740993\"", "1e-400", "\"NaN\"" })
            Assert.Contains("records[0].value", (await SendAsync<ErrorBody>(HttpStatusCode.BadRequest, $"\"value\":{rounded}")).Error.Details!.Keys);

        var stored = Assert.Single((await plane.GetAsync<Page<TelemetryRecord>>($"/api/v1/devices/{id}/telemetry")).Data);
        Assert.Equal(new TelemetryRecord("s1", new DateTimeOffset(2026, 5, 1, 12, 0, 0, TimeSpan.Zero), "celsius", 0), stored);

        Task<T> SendAsync<T>(HttpStatusCode expected, params string[] values)
        {
            var records = values.Select((value, i) =>
                $$"""{"sensor_id":"s{{i}}","timestamp":"2026-05-01T12:00:00","data_type":"celsius",{{value}}}""");
            var batch = ControlPlane.Json($$"""{"device_id":"{{id}}","records":[{{string.Join(',', records)}}]}""");
            return plane.SendAsync<T>(HttpMethod.Post, "/api/v1/sync/telemetry", batch, token, expected);
        }
    }

    [Fact]
    public async Task The_API_description_has_the_types_of_strictly_read_fields()
    {
        var schemas = (await plane.GetAsync<JsonElement>("/openapi/v1.json")).GetProperty("components").GetProperty("schemas");
        var record = schemas.GetProperty(nameof(TelemetryRecord)).GetProperty("properties");
        Assert.Contains("number", record.GetProperty("value").GetRawText(), StringComparison.Ordinal);
        Assert.Contains("date-time", record.GetProperty("timestamp").GetRawText(), StringComparison.Ordinal);
        Assert.Contains("installer", schemas.GetProperty(nameof(ApiRole)).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_heartbeat_needs_no_body_and_keeps_the_figures_that_it_omits()
    {
        var (node, token) = await RegisterAsync();
        foreach (var body in new[] { ControlPlane.Json("""{"cpu":12.5,"mem_bytes":7}"""), null, ControlPlane.Json(""), ControlPlane.Json("{}") })
        {
            var reply = await plane.SendAsync<JsonElement>(HttpMethod.Post, NodePaths.Heartbeat(node.Id), body, token);
            Assert.Equal("ok", reply.GetProperty("status").GetString());
        }

        var shown = await plane.GetAsync<NodeInfo>($"/api/v1/nodes/{node.Id}");
        Assert.Equal((12.5, 7), (shown.CpuPercent, shown.MemBytes));
    }

    [Fact]
    public async Task Every_request_of_a_node_needs_its_current_token()
    {
        var ((node, replaced), (removed, removedToken)) = (await RegisterAsync(), await RegisterAsync());
        var token = (await plane.SendAsync<NextToken>(HttpMethod.Post, NodePaths.RefreshToken, token: replaced)).Token;
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("POST", NodePaths.Heartbeat(node.Id), $"bearer {token}", new Heartbeat()));
        (await plane.SendAsync(HttpMethod.Delete, $"/api/v1/nodes/{removed.Id}")).EnsureSuccessStatusCode();

        (string Id, string? Header)[] callers =
            [(node.Id, null), (node.Id, $"Bearer {token[..^4]}AAAA"), (node.Id, $"Bearer {replaced}"), (removed.Id, $"Bearer {removedToken}")];
        foreach (var (id, header) in callers)
        {
            (string Method, string Path, object? Body)[] requests =
            [
                ("POST", NodePaths.Heartbeat(id), new Heartbeat()), ("POST", NodePaths.Heartbeat(id), null), ("GET", NodePaths.Sync(id), null),
                ("POST", NodePaths.Sync(id), new PresentState(0, [])), ("POST", NodePaths.Acknowledge(id), new SyncAck("s", new SyncResult(true))),
                ("POST", NodePaths.RefreshToken, null), ("GET", NodePaths.Download("f", 1), null), ("GET", "api/v1/artifacts/f/1", null),
            ];
            foreach (var (method, path, body) in requests)
                Assert.Equal((path, HttpStatusCode.Unauthorized), (path, await StatusAsync(method, path, header, body)));
        }
    }

    [Fact]
    public async Task Without_an_operator_key_a_node_still_needs_its_token()
    {
        var open = new ControlPlane { Settings = ["--Access:OperatorKey="] };
        await open.InitializeAsync();
        using var http = open.Http;
        using var registered = await http.PostAsync(NodePaths.Register, EdgeJson.ContentOf(new RegisterNode("edge", "open")));
        var (node, token) = (await registered.Content.ReadFromJsonAsync<RegisteredNode>(EdgeJson.Options))!;

        foreach (var path in new[] { NodePaths.Heartbeat(node.Id), NodePaths.Sync(node.Id), NodePaths.Acknowledge(node.Id), NodePaths.RefreshToken })
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await http.PostAsync(path, null)).StatusCode);
            await open.SendAsync<ErrorBody>(HttpMethod.Post, path, token: $"{token[..^4]}AAAA", expected: HttpStatusCode.Unauthorized);
        }

        await open.SendAsync<HeartbeatReply>(HttpMethod.Post, NodePaths.Heartbeat(node.Id), token: token);
    }

    [Theory]
    [InlineData("--Access:OperatorKy=secret")]
    [InlineData("--Artifacts:S3:Bucket=modules")]
    [InlineData("--Artifacts:S3:Endpont=http://127.0.0.1:1")]
    [InlineData("--Notices:Mqtt=broker:1883")]
    [InlineData("--Logging:LogLevel:Default=Loud")]
    public void A_setting_that_would_be_ignored_stops_the_start(string setting)
    {
        // The invalid cluster setting makes a start that overlooks the other one throw instead of run.
        string[] args = [setting, "--ActorCluster:Partitions=0"];
        Assert.Equal(2, typeof(NodeEndpoints).Assembly.EntryPoint!.Invoke(null, [args]));
    }

    [Fact]
    public async Task A_module_is_uploaded_without_chunked_signing()
    {
        await using var s3 = await TestS3Server.StartAsync();
        var options = new S3Options { Endpoint = new Uri(s3.Url), Bucket = TestS3Server.Bucket, AccessKey = TestS3Server.AccessKey, SecretKey = "s" };
        using var artifacts = new S3Artifacts(options, TimeProvider.System);
        Assert.Null(await Record.ExceptionAsync(() => artifacts.PutAsync("f", "hash", Modules.Hello, CancellationToken.None)));
    }

    Task<RegisteredNode> RegisterAsync() => plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", new RegisterNode("edge", "inputs"));

    async Task<HttpStatusCode> StatusAsync(string method, string path, string? authorization, object? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : EdgeJson.ContentOf(body) };
        if (authorization is not null) request.Headers.TryAddWithoutValidation("Authorization", authorization);
        using var response = await plane.Http.SendAsync(request);
        return response.StatusCode;
    }
}
