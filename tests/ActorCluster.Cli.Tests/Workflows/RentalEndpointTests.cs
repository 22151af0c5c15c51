using System.Text.Json;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Cli.Tests.Workflows;

/// <summary>Tests the routes that query, update, find and repair instances, on a node that lacks the code of the workflows.</summary>
public sealed class RentalEndpointTests(Rentals cluster) : IClassFixture<Rentals>
{
    [Fact]
    public async Task An_update_runs_once_and_a_reader_sees_its_effect()
    {
        await PostAsync("/rental/once/start", "\"ann\"").ReturnsAsync(200);
        await PostAsync("/rental/once/query/GetPrice", "", "reader").ReturnsAsync(200, "10");
        foreach (var _ in Enumerable.Range(0, 2))
        {
            await PostAsync("/rental/once/update/Extend", """{"Days":2}""", "writer", "Idempotency-Key: a/b")
                .ReturnsAsync(200, """{"id":"a/b","status":"Completed","isPaused":false,"result":3}""");
        }

        await PostAsync("/rental/once/update/Extend?updateId=a%2Fb", """{"Days":5}""").ReturnsAsync(409);
        await PostAsync("/rental/once/update/Extend", """{"Days":1}""").ReturnsAsync(200, "\"result\":4");
        await GetAsync("/rental/once/updates/a%2Fb").ReturnsAsync(200, "\"result\":3");
        Assert.Equal((200, "40000000000000004"), await PostAsync("/rental/once/query/GetPrice", """{"PerDay":10000000000000001}""", "reader"));
        await GetAsync("/rental/once").ReturnsAsync(200, """ "customStatus":{"Customer":"ann","Days":4} """.Trim());
    }

    [Fact]
    public async Task A_rejected_or_failed_update_is_an_error()
    {
        await PostAsync("/rental/bad/start", "\"ann\"").ReturnsAsync(200);
        await PostAsync("/rental/bad/update/Extend?updateId=none", """{"Days":0}""").ReturnsAsync(409, "was rejected: An extension needs");
        await PostAsync("/rental/bad/update/Extend?updateId=13", """{"Days":13}""").ReturnsAsync(500, "\"retrySafe\":false");
        await PostAsync("/rental/bad/update/Extend", """{"Dyas":1}""").ReturnsAsync(409, "Dyas");
        await PostAsync("/rental/bad/update/Shorten").ReturnsAsync(409, "Shorten");
        await GetAsync("/rental/bad/updates/none").ReturnsAsync(200, "\"status\":\"Rejected\"");
        await GetAsync("/rental/bad/updates/13", "writer").ReturnsAsync(200, "No car is free");
        await GetAsync("/rental/bad/updates/13").ReturnsAsync(200, "The text is hidden");
        await GetAsync("/rental/bad/updates/other?wait").ReturnsAsync(404, "was not submitted");
    }

    [Fact]
    public async Task An_update_that_outlasts_its_deadline_is_read_later()
    {
        await PostAsync("/rental/slow/start", "\"ann\"").ReturnsAsync(200);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/workflows/rental/slow/update/Extend")
        {
            Content = new StringContent($$"""{"Days":{{RentalWorkflow.Long}}}"""),
            Headers = { { "Authorization", $"Bearer {cluster.TokenOf("writer")}" }, { "X-Deadline-Ms", "1000" } },
        };
        using var response = await cluster.Http().SendAsync(request);

        // On a busy machine, the deadline can pass before the submission is acknowledged.
        Assert.Contains((int)response.StatusCode, new[] { 202, 504 });
        var outcome = new Uri(request.RequestUri!, response.Headers.Location!).AbsolutePath["/v1/workflows".Length..];
        await UntilAsync(() => GetAsync(outcome), reply => reply.Body.Contains("Running", StringComparison.Ordinal));
        var waiting = GetAsync($"{outcome}?wait=true");
        await PostAsync("/rental/slow/signal/Granted", "{}").ReturnsAsync(200);
        await waiting.ReturnsAsync(200, "\"result\":101");
    }

    [Fact]
    public async Task A_signal_with_another_key_stays_buffered_until_it_is_removed()
    {
        await PostAsync("/rental/keys/start", "\"ann\"").ReturnsAsync(200);
        await PostAsync("/rental/keys/update/Extend", """{"Days":1}""").ReturnsAsync(200);
        foreach (var key in new[] { "bike", "boat" }) await PostAsync($"/rental/keys/signal/Returned?key={key}", """{"By":"a"}""").ReturnsAsync(200);
        await UntilAsync(() => GetAsync("/rental/keys/inspection"), reply => reply.Body.Contains("car/1", StringComparison.Ordinal));
        var first = (await ReadAsync("/rental/keys/inspection")).GetProperty("signals")[0].GetProperty("number").GetString();
        Assert.Equal(["boat"], Texts(await ReadAsync($"/rental/keys/inspection?after={first}"), "signals", "key"));

        await SendAsync($"DELETE /v1/workflows/rental/keys/signals/{first}", null, "reader").ReturnsAsync(403);
        await SendAsync($"DELETE /v1/workflows/rental/keys/signals/{first}", null, "writer").ReturnsAsync(200);
        await SendAsync($"DELETE /v1/workflows/rental/keys/signals/{first}", null, "writer").ReturnsAsync(404);
        await PostAsync("/rental/keys/signal/Returned?key=car%2F1", """{"By":"a"}""").ReturnsAsync(200);
        await cluster.UntilStatusAsync("rental", "keys", WorkflowStatus.Completed);
        await GetAsync("/rental/keys").ReturnsAsync(200, "\"unconsumedSignals\":1");
    }

    [Fact]
    public async Task Instances_are_found_by_business_key_and_time_and_an_ended_ID_starts_again()
    {
        var key = $"businessKey={Uri.EscapeDataString("O'Neil and \"ü\"")}";
        foreach (var id in new[] { "f1", "f2" }) await PostAsync($"/rental/{id}/start?{key}", "\"ann\"").ReturnsAsync(200);
        await PostAsync("/rental/f3/signal/Granted", "{}").ReturnsAsync(200);
        Assert.Equal(["f1", "f2"], await IdsAsync($"/rental?{key}&startedSince=1h+ago&status=running&version=1"));
        Assert.Empty(await IdsAsync($"/rental?{key}&startedSince=2999-01-01T00:00Z"));
        Assert.Empty(await IdsAsync("/rental?startedBefore=2001-01-01T00:00%2B01:00"));
        Assert.Contains("f1", await IdsAsync("/rental?startedBefore=2999-01-01T00:00Z"));

        await PostAsync("/rental/f1/start?reuseId", "\"bob\"").ReturnsAsync(409);
        await PostAsync("/rental/f1/terminate").ReturnsAsync(200);
        await PostAsync("/rental/f1/start?reuseId&businessKey=bob", "\"bob\"").ReturnsAsync(200);
        await GetAsync("/rental?businessKey=bob").ReturnsAsync(200, "\"id\":\"f1\",\"status\":\"Running\"");
    }

    [Fact]
    public async Task A_filtered_set_is_changed_in_pages_after_a_dry_run()
    {
        const string path = "/refund?businessKey=batch&action=retry";
        string[] ids = ["b1", "b2", "b3", "b4", "b5"];
        foreach (var id in ids) await PostAsync($"/refund/{id}/start", """{"Customer":"batch"}""").ReturnsAsync(200);
        await PostAsync("/refund/other/start", """{"Customer":"other"}""").ReturnsAsync(200);
        foreach (var id in ids.Append("other")) await cluster.UntilStatusAsync("refund", id, WorkflowStatus.Failed);
        await GetAsync("/refund/b1", "writer").ReturnsAsync(200, "\"message\":\"No reply.\"");
        await PostAsync("/refund?businessKey=batch&action=cancel").ReturnsAsync(200, """{"instances":[],"failures":[]}""");
        await PostAsync($"{path}&dryRun").ReturnsAsync(200, """{"instances":["b1","b2","b3","b4","b5"],"failures":[],"selection":[""");

        var first = await PostAsync($"{path}&limit=4", "", "writer", "Idempotency-Key: batch");
        Assert.StartsWith("""{"instances":["b1","b2","b3","b4"],"failures":[]""", first.Body);
        var next = JsonElement.Parse(first.Body).GetProperty("next").GetString()!;
        await PostAsync($"{path}&after={Uri.EscapeDataString(next)}").ReturnsAsync(200, """{"instances":["b5"],"failures":[]}""");
        foreach (var id in ids) await cluster.UntilStatusAsync("refund", id, WorkflowStatus.Completed);
        await PostAsync("/refund/other/retry").ReturnsAsync(200);
        await cluster.UntilStatusAsync("refund", "other", WorkflowStatus.Completed);
        await GetAsync("?counts").ReturnsAsync(200, """{"workflow":"refund","counts":{"NotStarted":0,"Running":0,"Paused":0,"Completed":6,""");
        await GetAsync("?counts", "labels").ReturnsAsync(200, """{"workflows":[],"counts":[]}""");
    }

    [Fact]
    public async Task The_selection_of_a_dry_run_changes_no_other_instance()
    {
        foreach (var id in new[] { "c1", "c2", "c3" }) await PostAsync($"/rental/{id}/start?businessKey=confirmed", "\"ann\"").ReturnsAsync(200);
        var selection = JsonElement.Parse((await PostAsync("/rental?action=terminate&businessKey=confirmed&dryRun")).Body).GetProperty("selection");
        foreach (var id in new[] { "c2", "c3" }) await PostAsync($"/rental/{id}/terminate").ReturnsAsync(200);
        foreach (var id in new[] { "c3", "c4" }) await PostAsync($"/rental/{id}/start?businessKey=confirmed&reuseId", "\"bob\"").ReturnsAsync(200);

        var reply = await PostAsync("/rental?action=terminate", $$"""{"selection":{{selection}}}""");

        Assert.Matches("""^{"instances":\["c1"\],"failures":.*"c2".*from Running to Terminated.*"c3".*has started again""", reply.Body);
        foreach (var id in new[] { "c3", "c4" }) await GetAsync($"/rental/{id}").ReturnsAsync(200, "Running");
    }

    [Fact]
    public async Task A_batch_reports_each_failure()
    {
        await PostAsync("/rental/kept/start?businessKey=kept", "\"ann\"").ReturnsAsync(200);
        await PostAsync($"/rental?action=terminate&businessKey=kept&reason={new string('a', 5000)}")
            .ReturnsAsync(200, """{"instances":[],"failures":[{"id":"kept","code":"InvalidArgument",""");
        await PostAsync("/rental?action=terminate&businessKey=kept&reason=Recalled").ReturnsAsync(200, """{"instances":["kept"]""");
        await GetAsync("/rental/kept").ReturnsAsync(200, "Recalled");
    }

    [Fact]
    public async Task An_expired_ID_is_not_found_listed_or_counted()
    {
        await PostAsync("/voucher/a/signal/Granted", "{}").ReturnsAsync(200);
        await PostAsync("/voucher/a/start", "1").ReturnsAsync(200);
        await PostAsync("/voucher/b/start", "1").ReturnsAsync(200);
        await UntilAsync(() => GetAsync("/voucher/a"), reply => reply.Status == 404);

        Assert.Equal(2, await cluster.Client.ListGrains("workflow-voucher").CountAsync());
        foreach (var path in new[] { "/voucher/a/history", "/voucher/a/inspection" }) await GetAsync(path).ReturnsAsync(404);
        Assert.Equal(["b"], await IdsAsync("/voucher?limit=1"));
        await PostAsync("/voucher?action=terminate&all=true&dryRun").ReturnsAsync(200, """{"instances":["b"]""");
        await GetAsync("?counts").ReturnsAsync(200, """{"workflow":"voucher","counts":{"NotStarted":0,"Running":1,""");
    }

    [Fact]
    public async Task A_reader_changes_nothing_and_a_token_for_another_kind_reads_nothing()
    {
        foreach (var path in new[] { "/rental/x/update/Extend", "/rental/x/retry", "/rental?action=cancel&all=true" })
        {
            await PostAsync(path, "", "reader").ReturnsAsync(403);
            await PostAsync(path, "", "labels").ReturnsAsync(403);
        }

        await PostAsync("/rental/x/query/GetPrice", "", "labels").ReturnsAsync(403);
        foreach (var path in new[] { "/rental/x/inspection", "/rental/x/updates/a" }) await GetAsync(path, "labels").ReturnsAsync(403);
    }

    [Theory]
    [InlineData("/rental?businessKey=", null, 400, "is empty")]
    [InlineData("/rental?startedSince=2026-03-01T14:05", null, 400, "a time with a zone")]
    [InlineData("/rental?action=cancel", null, 400, "does not apply")]
    [InlineData("/rental?action=cancel", "", 400, "either a filter")]
    [InlineData("/rental?action=cancel&all=", "", 400, "is empty")]
    [InlineData("/rental?action=cancel&all=true&version=1", "", 400, "either a filter")]
    [InlineData("/rental?action=cancel&status=&version=1", "", 400, "is empty")]
    [InlineData("/rental?action=cancel&all=true", """{"dryRun":true}""", 400, "has a body")]
    [InlineData("/rental?action=cancel&dryRun", """{"selection":[]}""", 400, "'dryRun'")]
    [InlineData("/rental?action=cancel", """{"selection":[],"dryRun":true}""", 400, "only the 'selection'")]
    [InlineData("/rental?action=cancel", """{"selection":[{"id":"a"}]}""", 400, "only the 'selection'")]
    [InlineData("/rental?action=cancel", """{"selection":[null]}""", 400, "has a null")]
    [InlineData("/rental?action=cancel", """{"selection":[{"id":"a","status":null,"startedMs":1}]}""", 400, "null")]
    [InlineData("/rental?action=cancel&all=true&reason=a", "", 400, "only to the action terminate")]
    [InlineData("/rental?action=retry&status=running", "", 400, "expected Failed")]
    [InlineData("/rental?action=delete&all=true", "", 400, "expected cancel")]
    [InlineData("/rental/x/signal/Granted?key=", "{}", 400, "is empty")]
    [InlineData("/rental/x/inspection", null, 404, "has not started")]
    [InlineData("/rental/x/query/GetPrice", "", 404, "has not started")]
    [InlineData("/rental/x/update/Extend", "", 404, "has not started")]
    [InlineData("/rental/x/retry", "", 404, "has not started")]
    public Task An_invalid_request_names_its_fault(string path, string? body, int status, string text) =>
        (body is null ? GetAsync(path) : PostAsync(path, body)).ReturnsAsync(status, text);

    [Fact]
    public async Task A_value_beyond_a_limit_is_rejected()
    {
        var (text, json) = (new string('a', 2000), $"\"{new string('a', 300_000)}\"");
        await PostAsync("/rental/big/start", "\"ann\"").ReturnsAsync(200);
        await PostAsync("/rental/big/query/GetPrice", json).ReturnsAsync(400, "the limit is 262144");
        await PostAsync("/rental/big/update/Extend", json).ReturnsAsync(400, "the limit is 262144");
        await PostAsync($"/rental/big/update/Extend?updateId={text}").ReturnsAsync(400, "2000");
        await PostAsync($"/rental/big/signal/Granted?key={text}", "{}").ReturnsAsync(400, "2000");
        await PostAsync($"/rental/bigger/start?businessKey={text}", "\"ann\"").ReturnsAsync(400, "2000");
    }

    static string[] Texts(JsonElement page, string array, string property) =>
        [.. page.GetProperty(array).EnumerateArray().Select(item => item.GetProperty(property).GetString()!)];

    async Task<string[]> IdsAsync(string path) => [.. Texts(await ReadAsync(path), "instances", "id").Order(StringComparer.Ordinal)];

    async Task<JsonElement> ReadAsync(string path)
    {
        var reply = GetAsync(path);
        await reply.ReturnsAsync(200);
        return JsonElement.Parse((await reply).Body);
    }

    Task<(int Status, string Body)> GetAsync(string path, string token = "reader") => SendAsync($"GET /v1/workflows{path}", null, token);

    Task<(int Status, string Body)> PostAsync(string path, string body = "", string token = "writer", params string[] headers) =>
        SendAsync($"POST /v1/workflows{path}", body, token, headers);

    Task<(int Status, string Body)> SendAsync(string line, string? body, string token, params string[] headers) =>
        cluster.Http().CallAsync(line, body, [$"Authorization: Bearer {cluster.TokenOf(token)}", .. headers]);
}
