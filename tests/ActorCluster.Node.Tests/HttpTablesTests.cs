using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Node.Tests;

/// <summary>Tables as plain JSON over HTTP.</summary>
public sealed class HttpTablesTests(HttpKeysTests.OneNode node) : IClassFixture<HttpKeysTests.OneNode>
{
    readonly HttpClient _http = node.Http();

    [Fact]
    public async Task Items_are_kept_under_their_keys()
    {
        Assert.Equal(HttpStatusCode.OK, (await _http.PutAsync("/v1/tables/songs%20%22%2F%22?partitionKey=artist&sortKey=year:N", null)).StatusCode);
        Assert.Equal(HttpStatusCode.Conflict, (await _http.PutAsync("/v1/tables/songs%20%22%2F%22?partitionKey=artist", null)).StatusCode);
        Assert.Contains("""
            "songs \"/\""
            """, await _http.GetStringAsync("/v1/tables"), StringComparison.Ordinal);
        const string items = "/v1/tables/songs%20%22%2F%22/items";
        for (var year = 1981; year < 1986; year++) await PutAsync(items, $$"""{"artist":"__proto__ & co","year":{{year}},"tags":["a",null]}""");

        var one = JsonElement.Parse(await _http.GetStringAsync(items + "?partitionKey=__proto__%20%26%20co&sortKey=1983"));
        Assert.Equal((1983, 2), (one.GetProperty("year").GetInt32(), one.GetProperty("tags").GetArrayLength()));
        var years = new List<int>();
        for (var from = ""; from is not null;)
        {
            var page = JsonElement.Parse(await _http.GetStringAsync($"{items}?partitionKey=__proto__%20%26%20co&limit=2&reverse=true{from}"));
            years.AddRange(page.GetProperty("items").EnumerateArray().Select(i => i.GetProperty("year").GetInt32()));
            from = page.TryGetProperty("next", out var next) ? "&from=" + next.GetString() : null;
        }

        Assert.Equal([1985, 1984, 1983, 1982, 1981], years);
        Assert.Equal(
            """{"existed":true}""",
            await (await _http.DeleteAsync(items + "?partitionKey=__proto__%20%26%20co&sortKey=1983")).Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync(items + "?partitionKey=__proto__%20%26%20co&sortKey=1983")).StatusCode);
    }

    [Fact]
    public async Task Items_are_updated_scanned_and_deleted_by_expressions()
    {
        const string items = "/v1/tables/plays/items";
        await _http.PutAsync("/v1/tables/plays?partitionKey=id", null);
        foreach (var id in "abc") await PutAsync(items, $$"""{"id":"{{id}}","n":1}""");

        using var updated = await _http.PatchAsync($"{items}?partitionKey=b&update=ADD n :more", new StringContent("""{"more":4}"""));
        Assert.Equal("""{"id":"b","n":5}""", await updated.Content.ReadAsStringAsync());
        Assert.Equal("""{"items":[{"id":"b","n":5}]}""", await _http.GetStringAsync($$"""{{items}}?filter=n > :one&values={"one":1}"""));

        const string ifMany = """condition=n > :one&values={"one":1}""";
        Assert.Equal(HttpStatusCode.PreconditionFailed, (await _http.DeleteAsync($"{items}?partitionKey=a&{ifMany}")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await _http.DeleteAsync($"{items}?partitionKey=b&{ifMany}")).StatusCode);
        Assert.Equal(2, JsonElement.Parse(await _http.GetStringAsync(items)).GetProperty("items").GetArrayLength());
    }

    [Fact]
    public async Task Each_error_has_its_status_code()
    {
        await _http.PutAsync("/v1/tables/strict?partitionKey=id", null);
        Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync("/v1/tables/nowhere/items?partitionKey=a")).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await _http.GetAsync("/v1/tables/strict/items?prefix=a")).StatusCode);
        foreach (var query in new[] { "index=none", "filter=a%3D:a", "filter=a%3D:a&values=1", "values={" })
            Assert.Equal(HttpStatusCode.BadRequest, (await _http.GetAsync($"/v1/tables/strict/items?{query}")).StatusCode);
        var deep = $$"""{"id":"deep","in":{{new string('[', 60)}}{{new string(']', 60)}}}""";
        Assert.Equal(HttpStatusCode.BadRequest, (await PutAsync("/v1/tables/strict/items", deep)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await PutAsync("/v1/tables/strict/items", "{")).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await PutAsync("/v1/tables/strict/items", """{"other":1}""")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await PutAsync("/v1/tables/strict/items?condition=attribute_not_exists(id)", """{"id":"a"}""")).StatusCode);
        Assert.Equal(
            HttpStatusCode.PreconditionFailed,
            (await PutAsync("/v1/tables/strict/items?condition=attribute_not_exists(id)", """{"id":"a"}""")).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await _http.PostAsync("/v1/tables/strict", null)).StatusCode);
    }

    [Fact]
    public async Task A_write_with_an_idempotency_key_is_applied_once()
    {
        await _http.PutAsync("/v1/tables/once?partitionKey=id", null);
        const string New = "/v1/tables/once/items?condition=attribute_not_exists(id)";
        const string One = "/v1/tables/once/items?partitionKey=a";
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Put, New, "\"first\"", """{"id":"a"}"""));
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Put, New, "first", """{"id":"a"}"""));
        Assert.Equal(HttpStatusCode.PreconditionFailed, await SendAsync(HttpMethod.Put, New, "second", """{"id":"a"}"""));
        Assert.Equal(HttpStatusCode.Conflict, await SendAsync(HttpMethod.Put, New, "first", """{"id":"a","more":1}"""));
        Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(HttpMethod.Put, New, new string('k', 256), """{"id":"a"}"""));

        Assert.Equal("""{"existed":true}""", await DeleteAsync());
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Put, New, "fourth", """{"id":"a"}"""));
        Assert.Equal("""{"existed":false}""", await DeleteAsync());
        Assert.Equal(HttpStatusCode.OK, (await _http.GetAsync(One)).StatusCode);

        async Task<HttpStatusCode> SendAsync(HttpMethod method, string path, string key, string? item = null)
        {
            using var request = new HttpRequestMessage(method, path) { Headers = { { "Idempotency-Key", key } } };
            if (item is not null) request.Content = new StringContent(item, Encoding.UTF8, "application/json");
            using var answer = await _http.SendAsync(request);
            return answer.StatusCode;
        }

        async Task<string> DeleteAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Delete, One) { Headers = { { "Idempotency-Key", "third" } } };
            using var answer = await _http.SendAsync(request);
            return await answer.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task A_request_whose_body_arrives_too_late_has_no_effect()
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(_http.BaseAddress!.Host, _http.BaseAddress.Port);
        await connection.GetStream().WriteAsync(
            "PUT /v1/tables/late/items HTTP/1.1\r\nHost: n1\r\nX-Deadline-Ms: 50\r\nContent-Length: 9\r\n\r\n"u8.ToArray());
        using var answer = new StreamReader(connection.GetStream());
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        Assert.Equal("HTTP/1.1 504 Gateway Timeout", await answer.ReadLineAsync(patience.Token));
        string? line;
        do line = await answer.ReadLineAsync(patience.Token); while (line is { Length: > 0 });
        const string expected = "{\"code\":\"DeadlineExceeded\"";
        var start = new char[expected.Length];
        await answer.ReadBlockAsync(start, patience.Token);
        Assert.Equal(expected, new string(start));
    }

    Task<HttpResponseMessage> PutAsync(string path, string json) => _http.PutAsync(path, new StringContent(json, Encoding.UTF8, "application/json"));
}
