using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>
/// A client of the legacy APIs that behaves like the original clients: it calls any node and then the leader that a rejection names.
/// </summary>
sealed class OlderClient(ProcessCluster cluster)
{
    const string KeyApi = "--legacy-key-value-api", RaftApi = "--legacy-raft-api", TableApi = "--legacy-table-api";

    static readonly string[] Apis = [KeyApi, RaftApi, TableApi];
    static readonly JsonElement Nothing = JsonElement.Parse("{}");
    static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(20) };

    /// <summary>Makes a node serve the legacy APIs. A rejection names the leader's port by its offset from the HTTP port, which all share.</summary>
    public static NodeSettings Serve(NodeSettings node)
    {
        var http = Ports.Take(row: 1 + Apis.Length);
        var options = Apis.SelectMany((api, index) => (string[])[api, $"{node.Host}:{http + 1 + index}"]);
        return node with { HttpPort = http, More = [.. node.More, .. options] };
    }

    /// <summary>Sends a request. The status is 0 if there was no response.</summary>
    public async Task<(int Status, JsonElement Body)> SendAsync(HttpMethod method, string url, object? body = null)
    {
        try
        {
            using var request = new HttpRequestMessage(method, url)
            {
                Content = body is null ? null : JsonContent.Create(body, options: JsonSerializerOptions.Default),
            };
            using var answer = await Http.SendAsync(request);
            return ((int)answer.StatusCode, JsonElement.Parse(await answer.Content.ReadAsStringAsync()));
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return (0, Nothing);
        }
    }

    static string UrlOf(NodeProcess node, string api) => $"http://{node.Settings.More.SkipWhile(option => option != api).ElementAt(1)}";

    public Task<(int Status, JsonElement Body)> SetAsync(NodeProcess node, string key, string value) =>
        SendAsync(HttpMethod.Put, UrlOf(node, KeyApi) + "/set", new { key, value });

    public async Task<string?> GetAsync(NodeProcess node, string key) =>
        await SendAsync(HttpMethod.Get, $"{UrlOf(node, KeyApi)}/get?key={key}") is (200, var body)
            ? body.GetProperty("value").GetString()
            : null;

    /// <summary>Returns the node's Raft status, or null if it does not respond.</summary>
    public async Task<RaftView?> StatusAsync(NodeProcess node) =>
        await SendAsync(HttpMethod.Get, $"{UrlOf(node, RaftApi)}/raft/status") is (200, var body)
            ? body.Deserialize<RaftView>(JsonSerializerOptions.Web)
            : null;

    /// <summary>Sends a table operation, and resends it once to the leader that a rejection names.</summary>
    public async Task<(int Status, JsonElement Body)> TableAsync(NodeProcess node, string operation, object body)
    {
        var first = await SendAsync(HttpMethod.Post, $"{UrlOf(node, TableApi)}/{operation}", body);
        if (first.Status != 421) return first;
        var leader = Regex.Match(first.Body.GetProperty("error").GetString()!, @"^Not a leader\. Please send request to leader \S+ \((\S+):(\d+)\)$");
        Assert.True(leader.Success, first.Body.ToString());
        return await SendAsync(HttpMethod.Post, $"http://{leader.Groups[1].Value}:{int.Parse(leader.Groups[2].Value, null) + 100}/{operation}", body);
    }

    /// <summary>Sends a table operation and asserts that it succeeds.</summary>
    public async Task<JsonElement> DoneAsync(NodeProcess node, string operation, object body)
    {
        var (status, answer) = await TableAsync(node, operation, body);
        Assert.True(status == 200, $"{operation} at {node.Name}: {status} {answer}");
        return answer;
    }

    /// <summary>The leader and the others, once all running nodes agree.</summary>
    public async Task<(NodeProcess Leader, IReadOnlyList<NodeProcess> Followers)> LeaderAsync()
    {
        NodeProcess? leader = null;
        await cluster.EventuallyAsync(async () =>
        {
            var all = new List<(NodeProcess Node, RaftView View)>();
            foreach (var node in cluster.Running.ToList())
            {
                if (await StatusAsync(node) is not { } view) return $"{node.Name} does not show its status";
                all.Add((node, view));
            }

            leader = all.SingleOrDefault(n => n.View.State == "leader").Node;
            return leader is not null && all.TrueForAll(n => n.View.LeaderId == leader.Name && n.View.Term == all[0].View.Term)
                ? null
                : string.Join("; ", all.Select(n => $"{n.Node.Name}: {n.View}"));
        });
        return (leader!, [.. cluster.Running.Where(n => n != leader)]);
    }

    /// <summary>Writes at the leader until it is acknowledged.</summary>
    public Task WriteAsync(string key, string value) => cluster.EventuallyAsync(async () =>
    {
        var (leader, _) = await LeaderAsync();
        var answer = await SetAsync(leader, key, value);
        return answer.Status == 200 ? null : $"set {key} at {leader.Name}: {answer}";
    });

    /// <summary>Waits until all running nodes return the value or, if it is null, report that the key does not exist.</summary>
    public async Task ReadsAsync(string key, string? value)
    {
        foreach (var node in cluster.Running.ToList())
        {
            await cluster.EventuallyAsync(async () =>
            {
                var (status, body) = await SendAsync(HttpMethod.Get, $"{UrlOf(node, KeyApi)}/get?key={key}");
                return (value is null ? status == 404 : status == 200 && body.GetProperty("value").GetString() == value)
                    ? null
                    : $"{key} at {node.Name}: {status} {body}";
            });
        }
    }
}

/// <summary>The response of /raft/status.</summary>
sealed record RaftView(
    string State,
    ulong Term,
    string LeaderId,
    ulong CommitIndex,
    ulong LastApplied,
    ulong AppliedEntries,
    ulong LogLen,
    ulong LogBaseIndex,
    long LastHeartbeatAgoMs);
