using System.Text.Json;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Cli.Tests.Workflows;

/// <summary>Tests /v1/workflows on a node that lacks the code of the workflows.</summary>
public sealed class WorkflowEndpointTests(Shipments cluster) : IClassFixture<Shipments>
{
    const string Book = """{"Item":"book"}""";

    [Fact]
    public async Task An_instance_is_started_signaled_restarted_and_canceled()
    {
        const string id = "a/ü ?";
        var path = $"/shipment/{Uri.EscapeDataString(id)}";
        await PostAsync($"{path}/start", Book).ReturnsAsync(200);
        await PostAsync($"{path}/start", """ { "Boxes": 1, "Item": "book" } """).ReturnsAsync(200);
        await PostAsync($"{path}/start", """{"Item":"pen"}""").ReturnsAsync(409, "another input");
        await PostAsync($"{path}/restart", """{"step":"book"}""").ReturnsAsync(409, "is running");
        await PostAsync($"{path}/resume").ReturnsAsync(200);
        await PostAsync($"{path}/signal/Delivered", """{"By":"ann"}""").ReturnsAsync(200);
        await cluster.UntilStatusAsync(id, WorkflowStatus.Completed);

        await GetAsync(path).ReturnsAsync(200, "\"result\":{\"By\":\"ann\"}");
        Assert.Equal(id, WorkflowHistory.Parse((await GetAsync($"{path}/history")).Body).Info.Id);
        Assert.Equal(4, (await ReadAsync($"{path}/history?after=3")).GetProperty("entries")[0].GetProperty("position").GetInt32());
        await PostAsync($"{path}/signal/Delivered", "{}").ReturnsAsync(409, "has ended");
        await PostAsync($"{path}/restart").ReturnsAsync(400, "either a step or an operation");
        await PostAsync($"{path}/restart", """{"step":"Delivered"}""").ReturnsAsync(200);
        await PostAsync($"{path}/cancel").ReturnsAsync(200);
        await cluster.UntilStatusAsync(id, WorkflowStatus.Canceled);
    }

    [Fact]
    public async Task Instances_are_listed_by_status_and_version_in_pages()
    {
        foreach (var id in new[] { "t1", "t2", "t3" })
        {
            await PostAsync($"/shipment/{id}/start", Book).ReturnsAsync(200);
            await PostAsync($"/shipment/{id}/terminate", """{"reason":"Recalled."}""").ReturnsAsync(200);
        }

        var first = await ReadAsync("/shipment?status=terminated&version=1&limit=2");
        var last = await ReadAsync($"/shipment?status=terminated&version=1&after={Uri.EscapeDataString(first.GetProperty("next").GetString()!)}");
        var instances = new[] { first, last }.SelectMany(page => page.GetProperty("instances").EnumerateArray());
        Assert.Equal(["t1", "t2", "t3"], instances.Select(instance => instance.GetProperty("id").GetString()));
        await GetAsync("/shipment?version=1").ReturnsAsync(200, "\"id\":\"t1\",\"status\":\"Terminated\"");
        await GetAsync("/shipment?version=2").ReturnsAsync(200, "\"instances\":[]");
        await GetAsync("/shipment/t1").ReturnsAsync(200, "\"message\":\"Recalled.\"");
    }

    [Fact]
    public async Task Every_status_can_be_listed()
    {
        foreach (var status in Enum.GetNames<WorkflowStatus>()) await GetAsync($"/shipment?status={status}").ReturnsAsync(200);
    }

    [Fact]
    public async Task A_signal_with_an_idempotency_key_is_buffered_once()
    {
        foreach (var key in new[] { "a", "a", "b" })
            await PostAsync("/shipment/early/signal/Delivered", "{}", "writer", $"Idempotency-Key: {key}").ReturnsAsync(200);
        await GetAsync("/shipment/early").ReturnsAsync(200, "\"signals\":2");
        await GetAsync("/shipment?status=NOT_STARTED").ReturnsAsync(200, "\"early\"");
    }

    [Fact]
    public async Task Tokens_apply_as_they_do_to_the_kind()
    {
        await GetAsync("").ReturnsAsync(200, """["label","shipment"]""");
        await GetAsync("", "labels").ReturnsAsync(200, """["label"]""");
        await PostAsync("/%6Cabel/own/start", "\"text\"", "labels").ReturnsAsync(200);
        foreach (var path in new[] { "/shipment", "/shipment/x", "/shipment/x/history" }) await GetAsync(path, "labels").ReturnsAsync(403);
        foreach (var action in new[] { "start", "signal/Delivered", "cancel", "terminate", "resume", "restart" })
        {
            await PostAsync($"/shipment/x/{action}", Book, "reader").ReturnsAsync(403);
            await PostAsync($"/shipment/x/{action}", Book, "labels").ReturnsAsync(403);
        }
    }

    [Theory]
    [InlineData("/unknown", null, 404, "workflow-unknown")]
    [InlineData("/unknown/x/start", "1", 404, "workflow-unknown")]
    [InlineData("/shipment/x", null, 404, "has not started")]
    [InlineData("/shipment/x/history", null, 404, "has not started")]
    [InlineData("/shipment/x/cancel", "", 404, "has not started")]
    [InlineData("/shipment/x/y/start", "1", 404, "%2F")]
    [InlineData("/shipment/%FF", null, 400, "ID is not UTF-8")]
    [InlineData("/shipment?status=1", null, 400, "not a valid status")]
    [InlineData("/shipment?limit=0", null, 400, "")]
    [InlineData("/shipment?after=x", null, 400, "")]
    [InlineData("/shipment/x/history?after=-1", null, 400, "whole number")]
    [InlineData("/shipment/x/start", "", 400, "empty")]
    [InlineData("/shipment/x/start", "{", 400, "invalid input")]
    [InlineData("/shipment/x/start", """{"Item":"a","Boxs":2}""", 400, "Boxs")]
    [InlineData("/shipment/x/start", """{"Item":"a","Item":"b"}""", 400, "twice")]
    [InlineData("/label/x/start", "\"\u00fc\"", 400, "UTF-8")]
    [InlineData("/shipment/x/signal/Delivered", "null", 400, "cannot be null")]
    [InlineData("/shipment/x/terminate", """{"why":"a"}""", 400, "why")]
    [InlineData("/shipment/x/terminate?reason=a", "", 400, "does not apply")]
    public Task An_invalid_request_names_its_fault(string path, string? body, int status, string text) =>
        (body is null ? GetAsync(path) : PostAsync(path, body)).ReturnsAsync(status, text);

    [Fact]
    public Task An_input_beyond_the_limit_is_rejected() =>
        PostAsync("/label/x/start", $"\"{new string('a', 300_000)}\"").ReturnsAsync(400, "the limit is 262144");

    async Task<JsonElement> ReadAsync(string path) => JsonElement.Parse((await GetAsync(path)).Body);

    Task<(int Status, string Body)> GetAsync(string path, string token = "reader") =>
        cluster.Http().CallAsync($"GET /v1/workflows{path}", null, $"Authorization: Bearer {cluster.TokenOf(token)}");

    Task<(int Status, string Body)> PostAsync(string path, string body = "", string token = "writer", params string[] headers) =>
        cluster.Http().CallAsync($"POST /v1/workflows{path}", body, [$"Authorization: Bearer {cluster.TokenOf(token)}", .. headers]);
}
