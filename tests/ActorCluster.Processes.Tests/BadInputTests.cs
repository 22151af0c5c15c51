using System.Net;
using System.Net.Http.Headers;
using System.Text;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Processes.Tests;

/// <summary>Every node rejects invalid requests in bounded time, with a typed error that says what is wrong and why.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class BadInputTests(SharedClusters clusters)
{
    [Fact]
    public async Task Unknown_key_is_404() =>
        await EachNodeAsync(n => n.Http.GetAsync("nobody-wrote-this"), HttpStatusCode.NotFound, "NotFound");

    [Fact]
    public async Task Key_over_1_KiB_is_rejected() =>
        await EachNodeAsync(n => n.Http.PutAsync(new string('k', 1025), "1"), HttpStatusCode.BadRequest, "KeyTooLong", "1024");

    [Fact]
    public async Task Key_of_1_KiB_is_accepted()
    {
        var cluster = await clusters.GetAsync(16);
        var key = new string('k', 1024);
        foreach (var node in cluster.Nodes)
        {
            var write = await node.Http.PutAsync(key, node.Name, HttpNode.LongDeadlineMs);
            Assert.True(write.IsOk, $"{node.Name}: {write}");
        }

        await cluster.ReadsAsync(key, cluster.Nodes[^1].Name);
    }

    [Fact]
    public async Task Value_over_1_MiB_is_rejected() =>
        await EachNodeAsync(
            n => n.Http.PutAsync("big", new ByteArrayContent(new byte[(1024 * 1024) + 1])),
            HttpStatusCode.RequestEntityTooLarge,
            "ValueTooLarge",
            "1048576");

    [Fact]
    public async Task Value_of_1_MiB_is_accepted()
    {
        var cluster = await clusters.GetAsync(16);
        var key = SharedClusters.Key("mib", 16);
        var value = new string('v', 1024 * 1024);
        await cluster.WriteAsync(cluster.Nodes[0], key, value);
        await cluster.ReadsAsync(key, value);
        Assert.True((await cluster.Nodes[0].Http.DeleteAsync(key)).IsOk);
    }

    [Fact]
    public async Task Malformed_json_is_rejected() => await EachNodeAsync(
        n => n.Http.PutAsync(
            "json",
            new ByteArrayContent(Encoding.UTF8.GetBytes("{\"a\":")) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } }),
        HttpStatusCode.BadRequest,
        "MalformedJson");

    [Theory]
    [InlineData("0")]
    [InlineData("-5")]
    [InlineData("soon")]
    public async Task An_invalid_deadline_is_rejected(string deadline) => await EachNodeAsync(
        n => n.Http.SendAsync(HttpMethod.Get, "/v1/kv/any", null, 1000, deadline), HttpStatusCode.BadRequest, "InvalidArgument", "X-Deadline-Ms");

    [Fact]
    public async Task Unknown_path_and_method_are_rejected()
    {
        await EachNodeAsync(n => n.Http.SendAsync(HttpMethod.Get, "/v2/none", null, 1000), HttpStatusCode.NotFound, "NoSuchPath");
        await EachNodeAsync(
            n => n.Http.SendAsync(HttpMethod.Post, "/v1/kv/any", new ByteArrayContent([]), 1000),
            HttpStatusCode.MethodNotAllowed,
            "MethodNotAllowed");
    }

    [Fact]
    public async Task Deleting_a_missing_key_succeeds_and_blocks_nothing()
    {
        var cluster = await clusters.GetAsync(16);
        var key = SharedClusters.Key("never", 16);
        foreach (var node in cluster.Nodes)
        {
            var response = await node.Http.DeleteAsync(key);
            Assert.True(response.IsOk, $"{node.Name}: {response}");
            Assert.Contains("\"existed\":false", response.Body, StringComparison.Ordinal);
        }

        // The apply loop continues.
        await cluster.WriteAsync(cluster.Nodes[0], key, "1");
        await cluster.ReadsAsync(key, "1");
    }

    async Task EachNodeAsync(Func<NodeProcess, Task<Answer>> request, HttpStatusCode status, string code, string inMessage = "")
    {
        var cluster = await clusters.GetAsync(16);
        foreach (var node in cluster.Nodes)
        {
            var response = await request(node);
            Assert.True(response.Status == status && response.Code == code, $"{node.Name}: expected {(int)status} {code}, got {response}");
            Assert.NotEqual(OperationOutcome.Unknown, response.Outcome);
            Assert.Contains(inMessage, response.Message, StringComparison.Ordinal);
        }
    }
}
