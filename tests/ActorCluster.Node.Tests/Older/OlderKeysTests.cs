using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Protocol;
using ActorCluster.Testing.Http;

namespace ActorCluster.Node.Tests.Older;

/// <summary>Tests the legacy key-value and Raft status APIs over a real socket.</summary>
public sealed class OlderKeysTests : IAsyncLifetime
{
    readonly KnownGroup _group = new();
    readonly InMemoryKv _kv = new(1);
    HttpClient _keys = new();
    HttpClient _raft = new();

    public async Task InitializeAsync() => (_keys, _raft) = (await _group.ServeAsync("keys", _kv), await _group.ServeAsync("raft", _kv));

    public async Task DisposeAsync()
    {
        _keys.Dispose();
        _raft.Dispose();
        await _group.DisposeAsync();
    }

    [Fact]
    public async Task B01_B02_B03_B05_A_key_is_set_read_and_deleted()
    {
        Assert.Equal(
            """{"ok":true,"message":"stored","key":"a b"}""",
            await OfAsync(_keys, HttpMethod.Put, "/set", """{"key":"a b","value":"1"}""", 200));
        Assert.Equal("""{"ok":true,"key":"a b","value":"1"}""", await OfAsync(_keys, HttpMethod.Get, "/get?key=a%20b", null, 200));
        Assert.Equal("""{"ok":true,"message":"deleted","key":"a b"}""", await OfAsync(_keys, HttpMethod.Delete, "/delete?key=a%20b", null, 200));
        const string gone = """{"ok":false,"error":"not_found","message":"key not found"}""";
        Assert.Equal(gone, await OfAsync(_keys, HttpMethod.Get, "/get?key=a%20b", null, 404));
        Assert.Equal(gone, await OfAsync(_keys, HttpMethod.Delete, "/delete?key=a%20b", null, 404));
    }

    [Theory]
    [InlineData("PUT", "/set", "{", 400, "invalid JSON body")]
    [InlineData("PUT", "/set", "", 400, "invalid JSON body")]
    [InlineData("PUT", "/set", """{"key":1}""", 400, "invalid JSON body")]
    [InlineData("PUT", "/set", """{"key":"a","key":"b"}""", 400, "invalid JSON body")]
    [InlineData("PUT", "/set", """{"value":"1"}""", 400, "key cannot be empty")]
    [InlineData("GET", "/get", null, 400, "key cannot be empty")]
    [InlineData("DELETE", "/delete?key=", null, 400, "key cannot be empty")]
    [InlineData("POST", "/set", "{}", 405, "method not allowed")]
    [InlineData("PUT", "/health", "{}", 405, "method not allowed")]
    public async Task B04_B07_Invalid_requests_are_reported(string method, string path, string? body, int status, string message) =>
        Assert.Equal(message, JsonNode.Parse(await OfAsync(_keys, new HttpMethod(method), path, body, status))!["message"]!.GetValue<string>());

    [Fact]
    public async Task B06_B12_An_exception_becomes_an_error_response_and_the_server_keeps_running()
    {
        _group.IsBroken = true;
        Assert.Equal(
            """{"ok":false,"error":"internal_error","message":"internal error"}""",
            await OfAsync(_keys, HttpMethod.Get, "/health", null, 500));
        _group.IsBroken = false;
        await OfAsync(_keys, HttpMethod.Get, "/health", null, 200);
    }

    [Fact]
    public async Task B08_A_follower_rejects_writes_and_returns_the_key_API_port_of_the_leader()
    {
        _group.FollowN2();
        const string refusal =
            """{"ok":false,"error":"not_leader","message":"not the leader: write to n2","leaderId":"n2","leader":"http://10.0.0.2:8081"}""";
        Assert.Equal(refusal, await OfAsync(_keys, HttpMethod.Put, "/set", """{"key":"a","value":"1"}""", 409));
        Assert.Equal(refusal, await OfAsync(_keys, HttpMethod.Delete, "/delete?key=a", null, 409));
        await OfAsync(_keys, HttpMethod.Get, "/get?key=a", null, 404);
    }

    [Fact]
    public async Task B09_A_write_that_is_not_committed_in_time_reports_a_timeout()
    {
        _kv.Stalls = true;
        var pending = OfAsync(_keys, HttpMethod.Put, "/set", """{"key":"a","value":"1"}""", 504);
        await UntilAsync(() => _kv.Last is not null);
        _group.ExpireRequests();
        Assert.Equal("""{"ok":false,"error":"timeout","message":"proposal timeout","outcome":"Unknown"}""", await pending);
        (_kv.Stalls, _kv.Failure) = (false, Failures.NotExecuted(ErrorCode.NoQuorum, "nobody leads"));
        Assert.Contains(
            "\"outcome\":\"NotExecuted\"",
            await OfAsync(_keys, HttpMethod.Put, "/set", """{"key":"a","value":"1"}""", 504),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_overloaded_partition_is_not_reported_as_a_timeout()
    {
        _kv.Failure = Failures.NotExecuted(ErrorCode.Overloaded, "too many proposals");
        await _keys.CallAsync("PUT /set", """{"key":"a","value":"1"}""").ReturnsAsync(503, "too many proposals");
    }

    [Fact]
    public async Task B10_B11_Health_and_ids_of_requests()
    {
        _group.FollowN2();
        Assert.Equal(
            """{"id":"n1","addr":"10.0.0.1:8081","peers":["10.0.0.2:9081","10.0.0.3:9081"],"peersCount":2,"state":"follower","term":"""
            + """4,"leaderId":"n2","leader":"http://10.0.0.2:8081","lastHeartbeatAgoMs":120}""",
            await OfAsync(_keys, HttpMethod.Get, "/health", null, 200));
        Assert.Matches("^req-[0-9]{19}-[0-9]+$", (await _keys.GetAsync("/get?key=a")).Headers.GetValues("X-Request-ID").Single());
    }

    [Fact]
    public async Task C03_C04_C06_Status_of_the_leader_and_of_a_follower()
    {
        const string log = "\"term\":4,\"commitIndex\":7,\"lastApplied\":7,\"appliedEntries\":0,\"logLen\":7,\"lastLogIndex\":9,\"lastLogTerm\":4,"
            + "\"logBaseIndex\":2,\"logBaseTerm\":3,";
        const string peers = "\"peers\":[\"10.0.0.2:9081\",\"10.0.0.3:9081\"],\"peersCount\":2,";
        Assert.Equal(
            "{\"node_id\":\"n1\",\"id\":\"n1\",\"state\":\"leader\"," + log + "\"leaderId\":\"n1\",\"leaderAddr\":\"http://10.0.0.1:9081\"," + peers
            + "\"lastHeartbeatAgoMs\":0,\"nextIndex\":{\"10.0.0.2:9081\":8},\"matchIndex\":{\"10.0.0.2:9081\":7}}",
            await OfAsync(_raft, HttpMethod.Get, "/raft/status", null, 200));
        _group.FollowN2();
        Assert.EndsWith("\"lastHeartbeatAgoMs\":120}", await OfAsync(_raft, HttpMethod.Get, "/raft/status", null, 200), StringComparison.Ordinal);
    }

    [Fact]
    public async Task C01_C02_C05_A_non_member_gets_no_vote_and_appends_nothing()
    {
        Assert.Equal(
            """{"term":4,"voteGranted":false}""",
            await OfAsync(_raft, HttpMethod.Post, "/raft/requestvote", """{"term":9,"candidateId":"x","lastLogIndex":99,"lastLogTerm":9}""", 200));
        Assert.Equal(
            """{"term":4,"success":false}""",
            await OfAsync(_raft, HttpMethod.Post, "/raft/appendentries", """{"term":9,"leaderId":"x","entries":[]}""", 200));
        Assert.Equal(
            """{"ok":false,"message":"invalid JSON body"}""",
            await OfAsync(_raft, HttpMethod.Post, "/raft/requestvote", """{"term":"nine"}""", 400));
        Assert.Equal("""{"ok":false,"message":"method not allowed"}""", await OfAsync(_raft, HttpMethod.Get, "/raft/requestvote", null, 405));
    }

    internal static async Task<string> OfAsync(HttpClient http, HttpMethod method, string path, string? body, int status)
    {
        using var request =
            new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json") };
        using var answer = await http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True((HttpStatusCode)status == answer.StatusCode, $"{(int)answer.StatusCode}: {text}");
        return text;
    }
}
