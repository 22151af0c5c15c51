using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Web;
using ActorCluster.Web.Admin;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;
using ActorCluster.Remoting.Tests.Tls;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Node.Tests;

/// <summary>The HTTP API over a real socket and a real Kestrel.</summary>
public sealed class HttpApiTests : IAsyncLifetime
{
    readonly InMemoryKv _kv = new(16);
    readonly KnownCluster _cluster = new();
    readonly JumpingTime _time = new();
    readonly HttpServer _api;
    HttpClient _http = new();

    public HttpApiTests() =>
        _api = ServedApi.Of(_kv, _cluster, time: _time);

    public async Task InitializeAsync()
    {
        await _api.StartAsync(CancellationToken.None);
        _http = new HttpClient { BaseAddress = _api.Addresses[0] };
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _api.DisposeAsync();
    }

    [Fact]
    public async Task B103_Metrics_are_served_for_Prometheus()
    {
        var answer = await _http.GetAsync("/metrics");
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal("text/plain", answer.Content.Headers.ContentType?.MediaType);
        Assert.Contains("# TYPE actorcluster_metrics_dropped_total counter", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task B104_The_response_reports_that_metrics_are_disabled()
    {
        await using var api = ServedApi.Of(_kv, _cluster, metrics: false);
        await api.StartAsync(CancellationToken.None);
        var answer = await _http.GetAsync(new Uri(api.Addresses[0], "/metrics"));
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        Assert.Contains("Metrics are disabled", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_body_that_exceeds_the_memory_budget_is_rejected(bool chunked)
    {
        var memory = new MemoryBudget(256 * 1024 * 1024);
        await using var api = ServedApi.Of(_kv, _cluster, memory: memory);
        await api.StartAsync(CancellationToken.None);
        var key = new Uri(api.Addresses[0], "/v1/kv/a");
        Assert.True(memory.Bodies.TryTake(memory.Bodies.Limit - Limits.MaxValueBytes));
        for (var i = 0; i < 3; i++) Assert.Equal(HttpStatusCode.OK, (await PutAsync()).StatusCode); // each request releases its memory

        Assert.True(memory.Bodies.TryTake(1));
        var refused = await ErrorOf(await PutAsync(), HttpStatusCode.ServiceUnavailable);
        Assert.Equal(("Overloaded", "NotExecuted", true), (refused.Code, refused.Outcome, refused.RetrySafe));
        Assert.Equal(HttpStatusCode.OK, (await _http.GetAsync(key)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await _http.DeleteAsync(key)).StatusCode);

        memory.Bodies.Give(1);
        Assert.Equal(HttpStatusCode.OK, (await PutAsync()).StatusCode);

        async Task<HttpResponseMessage> PutAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, key) { Content = new ByteArrayContent(new byte[Limits.MaxValueBytes]) };
            request.Headers.TransferEncodingChunked = chunked;
            return await _http.SendAsync(request);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TLS_uses_the_node_certificate_and_can_require_a_client_certificate(bool mutual)
    {
        var authority = new TestAuthority("the cluster");
        var tls = new TlsOptions
        {
            Certificate = () => authority.Sign("n1"),
            TrustedAuthorities = () => [authority.Certificate],
            RequireClientCertificate = mutual,
        };
        await using var api = ServedApi.Of(_kv, _cluster, tls: tls);
        await api.StartAsync(CancellationToken.None);
        var health = new Uri(api.Addresses[0], "/health");
        Assert.Equal("https", health.Scheme);

        Assert.Equal(HttpStatusCode.OK, await AskAsync(authority.SignForClientsOnly("probe")));
        if (mutual) await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(null));
        else Assert.Equal(HttpStatusCode.OK, await AskAsync(null));

        async Task<HttpStatusCode> AskAsync(X509Certificate2? own)
        {
            var caller = new TlsOptions { Certificate = own is null ? null : () => own, TrustedAuthorities = () => [authority.Certificate] };
            using var http = new HttpClient(new SocketsHttpHandler { SslOptions = caller.ForCalls(TimeProvider.System)() });
            return (await http.GetAsync(health)).StatusCode;
        }
    }

    [Fact]
    public async Task A_value_is_put_read_and_deleted()
    {
        var put = await JsonOf(await _http.PutAsync("/v1/kv/a", new ByteArrayContent([0, 255, 7])), HttpStatusCode.OK);
        Assert.Equal(("a", 1), (put.GetProperty("key").GetString(), put.GetProperty("version").GetInt32()));
        Assert.InRange(put.GetProperty("partition").GetInt32(), 0, 15);

        var get = await _http.GetAsync("/v1/kv/a");
        Assert.Equal(HttpStatusCode.OK, get.StatusCode);
        Assert.Equal([0, 255, 7], await get.Content.ReadAsByteArrayAsync());
        Assert.Equal("1", get.Headers.GetValues("X-Version").Single());
        Assert.Equal(
            put.GetProperty("partition").GetInt32().ToString(System.Globalization.CultureInfo.InvariantCulture),
            get.Headers.GetValues("X-Partition").Single());

        var deleted = await JsonOf(await _http.DeleteAsync("/v1/kv/a"), HttpStatusCode.OK);
        Assert.True(deleted.GetProperty("existed").GetBoolean());
        Assert.False((await JsonOf(await _http.DeleteAsync("/v1/kv/a"), HttpStatusCode.OK)).GetProperty("existed").GetBoolean());

        var gone = await ErrorOf(await _http.GetAsync("/v1/kv/a"), HttpStatusCode.NotFound);
        Assert.Equal(("NotFound", "Result", false), (gone.Code, gone.Outcome, gone.RetrySafe));
    }

    [Theory]
    [InlineData("a%2Fb", "a/b")]
    [InlineData("a/b//c/", "a/b//c/")]
    [InlineData("%C3%BCber", "über")]
    [InlineData("a+b%20c%25", "a+b c%")]
    [InlineData("%01", "\u0001")]
    public async Task A_key_is_percent_decoded_text(string encoded, string key)
    {
        var put = await JsonOf(await RawAsync("PUT", "/v1/kv/" + encoded, "v"u8.ToArray()), HttpStatusCode.OK);
        Assert.Equal(key, put.GetProperty("key").GetString());
        Assert.Equal(key, _kv.Last!.Put.Key);
    }

    [Theory]
    [InlineData("/v1/kv/", "InvalidArgument")]
    [InlineData("/v1/kv/%zz", "InvalidArgument")]
    [InlineData("/v1/kv/%4", "InvalidArgument")]
    [InlineData("/v1/kv/%ff%fe", "InvalidArgument")]
    public async Task An_invalid_key_is_rejected(string target, string code) =>
        Assert.Equal(code, (await ErrorOf(await RawAsync("GET", target, []), HttpStatusCode.BadRequest)).Code);

    [Fact]
    public async Task A_key_may_have_1024_bytes_of_utf8_and_no_more()
    {
        await JsonOf(await _http.PutAsync("/v1/kv/" + new string('k', 1024), new ByteArrayContent([1])), HttpStatusCode.OK);
        await JsonOf(await _http.PutAsync("/v1/kv/" + Uri.EscapeDataString(new string('ü', 512)), new ByteArrayContent([1])), HttpStatusCode.OK);

        foreach (var key in new[] { new string('k', 1025), Uri.EscapeDataString(new string('ü', 513)), new string('k', 20_000) })
        {
            var error = await ErrorOf(await _http.PutAsync("/v1/kv/" + key, new ByteArrayContent([1])), HttpStatusCode.BadRequest);
            Assert.Equal("KeyTooLong", error.Code);
            Assert.Contains("1024", error.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)] // no Content-Length
    public async Task A_value_may_have_1_MiB_and_no_more(bool chunked)
    {
        await JsonOf(await PutAsync(1024 * 1024, chunked), HttpStatusCode.OK);
        Assert.Equal(1024 * 1024, _kv.Last!.Put.Value.Length);

        var error = await ErrorOf(await PutAsync(1024 * 1024 + 1, chunked), HttpStatusCode.RequestEntityTooLarge);
        Assert.Equal(("ValueTooLarge", "NotExecuted"), (error.Code, error.Outcome));
        Assert.Contains("1048576", error.Message, StringComparison.Ordinal);
        Assert.Equal(1024 * 1024, _kv.Last!.Put.Value.Length);
    }

    [Fact]
    public async Task A_body_with_a_JSON_content_type_must_be_valid_JSON()
    {
        var error = await ErrorOf(await PutJsonAsync("""{"a":1"""), HttpStatusCode.BadRequest);
        Assert.Equal("MalformedJson", error.Code);
        Assert.Equal("MalformedJson", (await ErrorOf(await PutJsonAsync(""), HttpStatusCode.BadRequest)).Code);

        await JsonOf(await PutJsonAsync("""{"a":[1,2,{"b":null}]}"""), HttpStatusCode.OK);
        Assert.Equal("""{"a":[1,2,{"b":null}]}""", _kv.Last!.Put.Value.ToStringUtf8());
    }

    [Theory]
    [InlineData(ErrorCode.NoQuorum, OutcomeKind.NotExecuted, HttpStatusCode.ServiceUnavailable, true)]
    [InlineData(ErrorCode.NoQuorum, OutcomeKind.Unknown, HttpStatusCode.GatewayTimeout, false)]
    [InlineData(ErrorCode.DeadlineExceeded, OutcomeKind.Unknown, HttpStatusCode.GatewayTimeout, false)]
    [InlineData(ErrorCode.Overloaded, OutcomeKind.NotExecuted, HttpStatusCode.ServiceUnavailable, true)]
    [InlineData(ErrorCode.Internal, OutcomeKind.Unknown, HttpStatusCode.InternalServerError, false)]
    public async Task A_failure_reports_its_code_its_outcome_and_whether_a_retry_is_safe(
        ErrorCode code, OutcomeKind outcome, HttpStatusCode status, bool retrySafe)
    {
        _kv.Failure = new Failure { Code = code, Outcome = outcome, Message = "why" };
        var error = await ErrorOf(await _http.PutAsync("/v1/kv/a", new ByteArrayContent([1])), status);
        Assert.Equal(new Error(code.ToString(), "why", outcome.ToString(), retrySafe), error);
    }

    [Fact]
    public async Task The_API_documentation_page_loads_no_external_resources()
    {
        var page = await _http.GetAsync("/docs");
        Assert.Equal("/docs/index.html", page.RequestMessage!.RequestUri!.AbsolutePath);
        Assert.StartsWith("default-src 'self'", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        var parts = Regex.Matches(await page.Content.ReadAsStringAsync(), "(?:src|href)=\"([^\"]+)\"").Select(m => m.Groups[1].Value).ToList();
        Assert.NotEmpty(parts);
        foreach (var part in parts) Assert.Equal(HttpStatusCode.OK, (await _http.GetAsync(new Uri(page.RequestMessage.RequestUri, part))).StatusCode);
        Assert.Contains("\"../openapi/v1.json?relative\"", await _http.GetStringAsync("/docs/index.js"), StringComparison.Ordinal);
        Assert.Equal("3.1.1", (await JsonOf(await _http.GetAsync("/openapi/v1.json"), HttpStatusCode.OK)).GetProperty("openapi").GetString());
    }

    [Fact]
    public async Task Every_error_is_an_RFC_9457_problem()
    {
        foreach (var (answer, status, title, instance) in new[]
        {
            (await _http.GetAsync("/v1/kv/a%20b?watch=nothing"), 503, "Not a member", "/v1/kv/a%20b"),
            (await _http.GetAsync("/v1/kv/none"), 404, "Not found", "/v1/kv/none"),
            (await _http.PostAsync("/v1/members", null), 405, "Method not allowed", "/v1/members"),
            (await _http.GetAsync("/nowhere"), 404, "No such path", "/nowhere"),
        })
        {
            Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
            var problem = await JsonOf(answer, (HttpStatusCode)status);
            Assert.Equal(
                (status, title, instance),
                (problem.GetProperty("status").GetInt32(), problem.GetProperty("title").GetString(), problem.GetProperty("instance").GetString()));
            Assert.Equal(problem.GetProperty("message").GetString(), problem.GetProperty("detail").GetString());
            Assert.Equal("urn:actorcluster:" + problem.GetProperty("code").GetString(), problem.GetProperty("type").GetString());
        }

        using var plain = new HttpRequestMessage(HttpMethod.Get, "/nowhere") { Headers = { { "Accept", "application/json" } } };
        Assert.Equal("application/json", (await _http.SendAsync(plain)).Content.Headers.ContentType?.MediaType);
    }

    [Fact]
    public async Task A_request_past_its_deadline_gets_a_response_with_its_outcome()
    {
        _kv.Stalls = true;
        var pending = SendAsync(HttpMethod.Put, "/v1/kv/a", "20000");
        await UntilAsync(() => _kv.Last is not null); // A write whose deadline passes before its body is read is not executed.
        _time.Jump(TimeSpan.FromSeconds(21));
        var write = await ErrorOf(await pending, HttpStatusCode.GatewayTimeout);
        Assert.Equal(("DeadlineExceeded", "Unknown", false), (write.Code, write.Outcome, write.RetrySafe));

        var read = await ErrorOf(await SendAsync(HttpMethod.Get, "/v1/kv/a", "20"), HttpStatusCode.GatewayTimeout);
        Assert.Equal(("DeadlineExceeded", "NotExecuted", true), (read.Code, read.Outcome, read.RetrySafe));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("soon")]
    [InlineData("600001")]
    public async Task A_deadline_must_be_milliseconds(string text) =>
        Assert.Equal("InvalidArgument", (await ErrorOf(await SendAsync(HttpMethod.Get, "/v1/kv/a", text), HttpStatusCode.BadRequest)).Code);

    [Fact]
    public async Task The_deadline_is_propagated_with_the_request()
    {
        var before = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await SendAsync(HttpMethod.Delete, "/v1/kv/a", "100000");
        Assert.InRange(_kv.Last!.DeadlineUnixMs, before + 100_000, (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 100_000);
    }

    [Fact]
    public async Task Unsupported_methods_and_unknown_paths_list_the_alternatives()
    {
        var post = await _http.PostAsync("/v1/kv/a", new ByteArrayContent([1]));
        Assert.Equal("MethodNotAllowed", (await ErrorOf(post, HttpStatusCode.MethodNotAllowed)).Code);
        Assert.Equal(["DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "PUT"], post.Content.Headers.Allow.Order(StringComparer.Ordinal));
        Assert.Equal("MethodNotAllowed", (await ErrorOf(await _http.PostAsync("/health", null), HttpStatusCode.MethodNotAllowed)).Code);
        Assert.Equal("NoSuchPath", (await ErrorOf(await _http.GetAsync("/v2"), HttpStatusCode.NotFound)).Code);
    }

    [Fact]
    public async Task A_forming_node_is_unhealthy_and_lists_the_missing_nodes()
    {
        _cluster.Known = new Members { WaitingFor = { "127.0.0.1:4052" } };
        var health = await JsonOf(await _http.GetAsync("/health"), HttpStatusCode.ServiceUnavailable);
        Assert.False(health.GetProperty("formed").GetBoolean());
        Assert.Equal("127.0.0.1:4052", health.GetProperty("waitingFor")[0].GetString());
        Assert.Contains("127.0.0.1:4052", health.GetProperty("reasons")[0].GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_partition_without_a_leader_breaks_the_cluster_and_takes_no_node_out_of_rotation()
    {
        Assert.Equal("Up", (await JsonOf(await _http.GetAsync("/health"), HttpStatusCode.OK)).GetProperty("state").GetString());
        Assert.Equal("Healthy", (await JsonOf(await _http.GetAsync("/health/cluster"), HttpStatusCode.OK)).GetProperty("status").GetString());

        _cluster.Map.Partitions_[1].Leader = 0;
        const string why = "partition 1 has no leader (replicas: n1, n2)";
        Assert.Equal(why, (await JsonOf(await _http.GetAsync("/health"), HttpStatusCode.OK)).GetProperty("warnings")[0].GetString());
        Assert.Equal(
            why,
            (await JsonOf(await _http.GetAsync("/health/cluster"), HttpStatusCode.ServiceUnavailable)).GetProperty("reasons")[0].GetString());

        // The node cannot serve any request now, and a restart would not help.
        _cluster.Map.Partitions_[0].Leader = 0;
        await JsonOf(await _http.GetAsync("/health"), HttpStatusCode.ServiceUnavailable);
        await JsonOf(await _http.GetAsync("/health/live"), HttpStatusCode.OK);
    }

    [Theory]
    [InlineData(Impairment.Slow, false, HttpStatusCode.OK)]
    [InlineData(Impairment.LinkDown, false, HttpStatusCode.OK)]
    [InlineData(Impairment.LogStalled, false, HttpStatusCode.ServiceUnavailable)]
    [InlineData(Impairment.LogStalled, true, HttpStatusCode.OK)]
    public async Task Health_names_an_impaired_member_and_only_a_stalled_log_breaks_the_cluster(
        Impairment impairment, bool isRecovering, HttpStatusCode ofCluster)
    {
        var other = _cluster.Known.Members_.First(member => member.Uid != _cluster.Known.AnsweredByUid);
        other.Fitness = new NodeFitness { Impairment = impairment, IsRecovering = isRecovering };
        other.Impaired = "a reason";

        var health = await JsonOf(await _http.GetAsync("/health"), HttpStatusCode.OK);

        Assert.Equal("Degraded", health.GetProperty("status").GetString());
        Assert.Equal($"{other.Name} is impaired: a reason", Assert.Single(health.GetProperty("warnings").EnumerateArray()).GetString());
        await JsonOf(await _http.GetAsync("/health/cluster"), ofCluster);
    }

    [Theory]
    [InlineData("it has lost a part of its log", false)]
    [InlineData("", true)]
    public void A_suspect_or_diverged_replica_breaks_the_cluster(string suspicion, bool isDiverged)
    {
        var groups = new Groups { Groups_ = { new Protocol.Admin.Group { Name = "partition 1", Suspicion = suspicion, Diverged = isDiverged } } };

        var report = HealthReport.From("n1", _cluster.Known, _cluster.Map, groups, wasReady: true);

        Assert.Equal((true, "partition 1 has no intact replica on n1"), (report.IsReady, Assert.Single(report.Broken)));
    }

    // The node keeps serving and stays in rotation, but needs an operator's attention.
    [Fact]
    public async Task A_node_that_knows_of_diverged_replicas_is_degraded()
    {
        _cluster.Divergence = "after entry 9 a majority has another state";
        var health = await JsonOf(await _http.GetAsync("/health"), HttpStatusCode.OK);
        Assert.Equal("Degraded", health.GetProperty("status").GetString());
        Assert.Contains("coordinator have diverged: after entry 9", health.GetProperty("warnings")[0].GetString(), StringComparison.Ordinal);
    }

    /// <summary>Guarantee G7: load balancers and connected callers move to other nodes before this one stops, and it serves until then.</summary>
    [Fact]
    public async Task A_stopping_node_reports_it_keeps_serving_and_closes_connections()
    {
        Assert.Null((await _http.PutAsync("/v1/kv/a", new ByteArrayContent([1]))).Headers.ConnectionClose);
        _cluster.Known.Stopping = "n1 is about to stop";
        var health = await JsonOf(await _http.GetAsync("/health"), HttpStatusCode.ServiceUnavailable);
        Assert.Equal("n1 is about to stop", health.GetProperty("reasons")[0].GetString());
        var put = await _http.PutAsync("/v1/kv/a", new ByteArrayContent([2]));
        Assert.Equal((HttpStatusCode.OK, true), (put.StatusCode, put.Headers.ConnectionClose));
    }

    [Fact]
    public async Task Members_groups_and_partitions_are_json()
    {
        var members = await JsonOf(await _http.GetAsync("/v1/members"), HttpStatusCode.OK);
        Assert.Equal("00000000000000aa", members.GetProperty("members")[0].GetProperty("uid").GetString());
        Assert.Equal("Up", members.GetProperty("members")[0].GetProperty("state").GetString());

        var groups = await JsonOf(await _http.GetAsync("/v1/groups"), HttpStatusCode.OK);
        Assert.Equal("coordinator", groups.GetProperty("groups")[0].GetProperty("name").GetString());

        var partitions = await JsonOf(await _http.GetAsync("/v1/partitions"), HttpStatusCode.OK);
        Assert.Equal(2, partitions.GetProperty("partitions").GetArrayLength());
    }

    Task<HttpResponseMessage> PutAsync(int bytes, bool chunked)
    {
        var request = new HttpRequestMessage(HttpMethod.Put, "/v1/kv/big") { Content = new ByteArrayContent(new byte[bytes]) };
        request.Headers.TransferEncodingChunked = chunked;
        return _http.SendAsync(request);
    }

    Task<HttpResponseMessage> PutJsonAsync(string json) =>
        _http.PutAsync("/v1/kv/j", new StringContent(json, Encoding.UTF8, new MediaTypeHeaderValue("application/json")));

    Task<HttpResponseMessage> SendAsync(HttpMethod method, string target, string deadline)
    {
        var request = new HttpRequestMessage(method, target) { Headers = { { "X-Deadline-Ms", deadline } } };
        if (method == HttpMethod.Put) request.Content = new ByteArrayContent([1]);
        return _http.SendAsync(request);
    }

    // System.Uri normalizes targets; a socket does not.
    async Task<HttpResponseMessage> RawAsync(string method, string target, byte[] body)
    {
        using var socket = new System.Net.Sockets.TcpClient();
        await socket.ConnectAsync(_api.Addresses[0].Host, _api.Addresses[0].Port);
        var stream = socket.GetStream();
        await stream.WriteAsync(
            Encoding.ASCII.GetBytes($"{method} {target} HTTP/1.1\r\nHost: x\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n"));
        await stream.WriteAsync(body);
        using var all = new MemoryStream();
        await stream.CopyToAsync(all);
        var text = Encoding.UTF8.GetString(all.ToArray());
        var status = int.Parse(text.AsSpan(9, 3), provider: System.Globalization.CultureInfo.InvariantCulture);
        return new HttpResponseMessage((HttpStatusCode)status)
        {
            Content = new StringContent(text[(text.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4)..]),
        };
    }

    static async Task<JsonElement> JsonOf(HttpResponseMessage response, HttpStatusCode status)
    {
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(status == response.StatusCode, $"{response.StatusCode}: {text}");
        return JsonDocument.Parse(text).RootElement;
    }

    static async Task<Error> ErrorOf(HttpResponseMessage response, HttpStatusCode status)
    {
        var json = await JsonOf(response, status);
        return new Error(
            json.GetProperty("code").GetString()!,
            json.GetProperty("message").GetString()!,
            json.GetProperty("outcome").GetString()!,
            json.GetProperty("retrySafe").GetBoolean());
    }

    sealed record Error(string Code, string Message, string Outcome, bool RetrySafe);
}
