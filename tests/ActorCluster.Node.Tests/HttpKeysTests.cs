using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Node.Tests;

/// <summary>Tests HTTP key operations other than put, get and delete, on a single-node cluster.</summary>
public sealed class HttpKeysTests(HttpKeysTests.OneNode node) : IClassFixture<HttpKeysTests.OneNode>
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    readonly HttpClient _http = node.Http();

    [Fact]
    public async Task Keys_of_every_script_are_listed_in_order_and_in_pages()
    {
        string[] keys = ["l/a", "l/a/b", "l/\"quoted\"", "l/\n\t\u0001", "l/ü", "l/漢字", "l/😀", "l/__proto__", "l/../x", "l/%2F", "l/ +&?#"];
        foreach (var key in keys) Assert.Equal(HttpStatusCode.OK, (await PutAsync(key, $"value of {key}")).StatusCode);
        await _http.PutAsync("/v1/kv/l/binary", new ByteArrayContent([0xff, 0xfe]));
        var expected = keys.Append("l/binary").Order(StringComparer.Ordinal).ToArray();

        var found = new List<JsonElement>();
        for (string? after = ""; after is not null;)
        {
            var page = await JsonAsync($"/v1/kv/?prefix=l/&limit=5&after={Uri.EscapeDataString(after)}");
            Assert.InRange(page.GetProperty("items").GetArrayLength(), 1, 5);
            found.AddRange(page.GetProperty("items").EnumerateArray());
            after = page.TryGetProperty("next", out var next) ? next.GetString() : null;
        }

        Assert.Equal(expected, found.Select(i => i.GetProperty("key").GetString()));
        foreach (var item in found)
        {
            var key = item.GetProperty("key").GetString();
            if (key == "l/binary") Assert.Equal([0xff, 0xfe], item.GetProperty("base64").GetBytesFromBase64());
            else Assert.Equal($"value of {key}", item.GetProperty("value").GetString());
        }

        var last = await JsonAsync("/v1/kv/?prefix=l/&to=l/_&reverse&keys");
        Assert.Equal(
            expected.Where(k => string.CompareOrdinal(k, "l/_") < 0).Reverse(),
            last.GetProperty("items").EnumerateArray().Select(i => i.GetProperty("key").GetString()));
        Assert.False(last.GetProperty("items")[0].TryGetProperty("value", out _));
        Assert.Equal(HttpStatusCode.BadRequest, (await _http.GetAsync("/v1/kv/?limit=0")).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await _http.GetAsync("/v1/kv/")).StatusCode);
    }

    [Fact]
    public async Task Adding_works_on_numbers_and_fails_on_other_values()
    {
        Assert.Equal(5, (await JsonOf(await PatchAsync("n/a?add=5"))).GetProperty("value").GetInt64());
        Assert.Equal(-2, (await JsonOf(await PatchAsync("n/a?add=-7"))).GetProperty("value").GetInt64());
        Assert.Equal("-2", await _http.GetStringAsync("/v1/kv/n/a"));
        await PutAsync("n/text", "text");
        await PutAsync("n/large", $"{long.MaxValue}");
        Assert.Equal((HttpStatusCode.Conflict, "NotANumber"), await ErrorOf(await PatchAsync("n/text?add=1")));
        Assert.Equal((HttpStatusCode.Conflict, "NumberTooLarge"), await ErrorOf(await PatchAsync("n/large?add=1")));
        Assert.Equal((HttpStatusCode.BadRequest, "InvalidArgument"), await ErrorOf(await PatchAsync("n/a?add=1.5")));
        Assert.Equal((HttpStatusCode.BadRequest, "InvalidArgument"), await ErrorOf(await PatchAsync("n/a")));
    }

    [Fact]
    public async Task A_value_is_compared_and_set()
    {
        await PutAsync("c", "old");
        Assert.Equal(HttpStatusCode.OK, (await PutAsync("c", "new", "?if-value=old")).StatusCode);
        var refused = await PutAsync("c", "newer", "?if-value=old");
        Assert.Equal((HttpStatusCode.PreconditionFailed, "PreconditionFailed"), await ErrorOf(refused));
        Assert.Equal((await _http.GetAsync("/v1/kv/c")).Headers.ETag, refused.Headers.ETag);
        Assert.Equal("new", await _http.GetStringAsync("/v1/kv/c"));
    }

    [Fact]
    public async Task A_key_expires_unless_it_is_kept_alive_and_a_watch_reports_the_expiry()
    {
        using var events = await WatchAsync("t/?watch");
        await PutAsync("t/", "1", "?ttl=1h");
        var left = (await _http.GetAsync("/v1/kv/t/")).Headers.GetValues("X-TTL-Ms").Single();
        Assert.InRange(int.Parse(left, null), 3_000_000, 3_600_000);
        Assert.Equal(HttpStatusCode.OK, (await PatchAsync("t/?ttl=50ms")).StatusCode);
        Assert.Equal(("put", "t/"), await NextAsync(events));
        Assert.Equal(("expired", "t/"), await NextAsync(events));
        Assert.Equal((HttpStatusCode.NotFound, "NotFound"), await ErrorOf(await _http.GetAsync("/v1/kv/t/")));
        Assert.Equal((HttpStatusCode.NotFound, "NotFound"), await ErrorOf(await PatchAsync("t/?ttl=1h")));
        Assert.Equal((HttpStatusCode.BadRequest, "InvalidArgument"), await ErrorOf(await PutAsync("t/", "1", "?ttl=soon")));
    }

    [Fact]
    public async Task A_watch_resumes_from_a_list_or_an_event_and_reports_a_position_that_is_too_old()
    {
        await PutAsync("w/a", "1");
        var position = (await JsonAsync("/v1/kv/?prefix=w/")).GetProperty("position").GetString()!;
        await PutAsync("w/b", "2");
        await _http.DeleteAsync("/v1/kv/w/a");
        string? seen;
        using (var events = await WatchAsync($"?prefix=w/&watch={position}"))
        {
            (string, string)[] both = [await NextAsync(events), await NextAsync(events)];
            Assert.Equal([("deleted", "w/a"), ("put", "w/b")], both.Order()); // they may be in different partitions
            seen = events.LastId;
        }

        await PutAsync("w/c", "3");
        using (var events = await WatchAsync("?prefix=w/&watch", seen)) Assert.Equal(("put", "w/c"), await NextAsync(events));

        for (var i = 0; i < OneNode.History * 4; i++) await PutAsync($"other/{i}", "");
        var late = await _http.GetAsync($"/v1/kv/?prefix=w/&watch={position}");
        Assert.Equal(HttpStatusCode.Gone, late.StatusCode);
        var newest = (await JsonAsync(late)).GetProperty("position").GetString();
        using (var events = await WatchAsync($"?prefix=w/&watch={newest}"))
        {
            await PutAsync("w/d", "4");
            Assert.Equal(("put", "w/d"), await NextAsync(events));
        }

        Assert.Equal((HttpStatusCode.BadRequest, "InvalidArgument"), await ErrorOf(await _http.GetAsync("/v1/kv/w/a?watch=yesterday")));
    }

    [Fact]
    public async Task A_lock_is_a_key_and_waiting_for_it_is_a_put()
    {
        var first = await JsonOf(await LockAsync("?ttl=1m"));
        Assert.Equal(HttpStatusCode.PreconditionFailed, (await LockAsync("?ttl=1m&wait=1ms")).StatusCode);
        var second = LockAsync("?ttl=1m&wait=1m");
        await _http.DeleteAsync("/v1/kv/lock");
        Assert.True((await JsonOf(await second)).GetProperty("version").GetInt64() > first.GetProperty("version").GetInt64());
        // wait requires If-None-Match
        Assert.Equal((HttpStatusCode.BadRequest, "InvalidArgument"), await ErrorOf(await PutAsync("lock", "", "?wait=1s")));

        Task<HttpResponseMessage> LockAsync(string query) =>
            _http.SendAsync(new HttpRequestMessage(HttpMethod.Put, "/v1/kv/lock" + query)
            {
                Content = new StringContent("me"),
                Headers = { IfNoneMatch = { EntityTagHeaderValue.Any } },
            });
    }

    Task<HttpResponseMessage> PutAsync(string key, string value, string query = "") =>
        _http.PutAsync("/v1/kv/" + Uri.EscapeDataString(key) + query, new ByteArrayContent(Encoding.UTF8.GetBytes(value)));

    Task<HttpResponseMessage> PatchAsync(string target) => _http.PatchAsync("/v1/kv/" + target, null);

    async Task<JsonElement> JsonAsync(string path) => await JsonOf(await _http.GetAsync(path));

    static async Task<JsonElement> JsonAsync(HttpResponseMessage answer) => JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement;

    static async Task<JsonElement> JsonOf(HttpResponseMessage answer)
    {
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return await JsonAsync(answer);
    }

    static async Task<(HttpStatusCode, string?)> ErrorOf(HttpResponseMessage answer) =>
        (answer.StatusCode, (await JsonAsync(answer)).GetProperty("code").GetString());

    async Task<Events> WatchAsync(string target, string? lastEventId = null)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, "/v1/kv/" + target);
        if (lastEventId is not null) request.Headers.Add("Last-Event-ID", lastEventId);
        var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead).WaitAsync(Patience);
        Assert.True(
            answer.Content.Headers.ContentType?.MediaType == "text/event-stream",
            $"{answer.StatusCode}: {(answer.IsSuccessStatusCode ? "" : await answer.Content.ReadAsStringAsync())}");
        return new Events(new StreamReader(await answer.Content.ReadAsStreamAsync()));
    }

    static async Task<(string Type, string Key)> NextAsync(Events events)
    {
        while (true)
        {
            var line = await events.Lines.ReadLineAsync().WaitAsync(Patience) ?? throw new EndOfStreamException();
            if (line.StartsWith("id: ", StringComparison.Ordinal)) events.LastId = line[4..];
            if (!line.StartsWith("data: ", StringComparison.Ordinal)) continue;
            var data = JsonDocument.Parse(line[6..]).RootElement;
            return (data.GetProperty("type").GetString()!, data.GetProperty("key").GetString()!);
        }
    }

    sealed class Events(StreamReader lines) : IDisposable
    {
        public StreamReader Lines => lines;

        public string? LastId { get; set; }

        public void Dispose() => lines.Dispose();
    }

    public sealed class OneNode() : SharedCluster(
        new ClusterBuilder().InMemory().Http().Options(options => options.Keyspace = options.Keyspace with { MaxHistoryChanges = History }))
    {
        public const int History = 30;
    }
}
