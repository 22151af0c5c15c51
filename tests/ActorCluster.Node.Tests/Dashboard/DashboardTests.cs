using System.Net;
using System.Text.RegularExpressions;
using ActorCluster.Web.Dashboard;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Node.Tests.Dashboard;

/// <summary>The page, what it loads, and its stream, over HTTP.</summary>
public sealed partial class DashboardTests : IAsyncLifetime
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    readonly SimulatedMembers _cluster = new(members: 3, partitions: 4);
    readonly Web.HttpServer _server;
    HttpClient _http = new();

    public DashboardTests() => _server = ServedApi.Of(new InMemoryKv(4), _cluster);

    public async Task InitializeAsync()
    {
        await _server.StartAsync(CancellationToken.None);
        _http.Dispose();
        _http = new HttpClient { BaseAddress = _server.Addresses[0], Timeout = Patience };
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task The_page_loads_only_what_the_node_has_and_runs_nothing_else()
    {
        var page = await _http.GetAsync("/");
        var html = await page.Content.ReadAsStringAsync();
        Assert.Equal("text/html", page.Content.Headers.ContentType?.MediaType);
        var policy = Assert.Single(page.Headers.GetValues("Content-Security-Policy"));
        Assert.Contains("default-src 'none'; script-src 'self'; style-src 'self'", policy, StringComparison.Ordinal);
        Assert.Equal(html, await _http.GetStringAsync("/dashboard"));

        var wanted = new Queue<string>(Loaded().Matches(html).Select(m => m.Groups[1].Value));
        Assert.NotEmpty(wanted);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (wanted.TryDequeue(out var path))
        {
            if (!seen.Add(path)) continue;
            var file = await _http.GetAsync(path);
            Assert.True(file.IsSuccessStatusCode, path);
            if (!path.EndsWith(".js", StringComparison.Ordinal) || path.Contains("uPlot", StringComparison.Ordinal)) continue;
            var script = await file.Content.ReadAsStringAsync();
            Assert.DoesNotMatch("innerHTML|outerHTML|insertAdjacentHTML|document\\.write|eval\\(|https?://[a-z]", script);
            foreach (Match import in Imported().Matches(script)) wanted.Enqueue($"dashboard/{import.Groups[1].Value}");
        }

        Assert.Empty(PageFiles.Names.Except(seen.Select(p => p["dashboard/".Length..])).Except(["index.html", "uPlot.LICENSE.txt"]));
    }

    [Fact]
    public async Task A_file_is_sent_again_only_when_its_ETag_differs()
    {
        var first = await _http.GetAsync("/dashboard/style.css");
        using var again = new HttpRequestMessage(HttpMethod.Get, "/dashboard/style.css");
        again.Headers.IfNoneMatch.Add(first.Headers.ETag!);
        Assert.Equal(HttpStatusCode.NotModified, (await _http.SendAsync(again)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync("/dashboard/nothing.js")).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await _http.PostAsync("/", null)).StatusCode);
        Assert.Equal("/dashboard", (await _http.GetAsync("/dashboard/")).RequestMessage!.RequestUri!.AbsolutePath);
    }

    [Fact]
    public async Task A_viewer_receives_the_full_state_and_then_the_changes()
    {
        using var stream = new StreamReader(await _http.GetStreamAsync("/dashboard/stream"));
        Assert.StartsWith("data: {\"all\":true", await EventAsync(stream), StringComparison.Ordinal);
        Assert.StartsWith("data: {\"all\":false", await EventAsync(stream), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Viewers_share_one_poll_that_stops_after_the_last_viewer_leaves()
    {
        var (time, cluster) = (new ManualTime(), new SimulatedMembers(members: 3, partitions: 4));
        using var hub = new DashboardHub(cluster, time, NullLogger.Instance);
        Assert.Equal(0, cluster.Looks);
        Assert.True(hub.TryJoin() && hub.TryJoin());
        var (number, all) = (await hub.NextAsync(0, default))!.Value;
        Assert.Equal(all, (await hub.NextAsync(0, default))!.Value.Text);
        Assert.Equal(1, cluster.Looks);

        var next = hub.NextAsync(number, default).AsTask();
        Assert.False(next.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));
        var (later, change) = (await next.WaitAsync(Patience))!.Value;
        Assert.Equal(number + 1, later);
        Assert.Contains("\"all\":false", TextOf(change), StringComparison.Ordinal);

        hub.Leave();
        hub.Leave();
        time.Advance(DashboardHub.IdleTimeout - TimeSpan.FromSeconds(1));
        Assert.True(hub.IsPolling);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(hub.IsPolling);
        Assert.Null(await hub.NextAsync(later, default));
        var looks = cluster.Looks;
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(looks, cluster.Looks);

        Assert.True(hub.TryJoin());
        Assert.Contains("\"all\":true", TextOf((await hub.NextAsync(later, default))!.Value.Text), StringComparison.Ordinal);
    }

    static string TextOf(ReadOnlyMemory<byte> told) => System.Text.Encoding.UTF8.GetString(told.Span);

    static async Task<string> EventAsync(StreamReader stream)
    {
        while (await stream.ReadLineAsync().WaitAsync(Patience) is { } line)
            if (line.StartsWith("data:", StringComparison.Ordinal)) return line;
        throw new EndOfStreamException();
    }

    [GeneratedRegex("(?:src|href)=\"(dashboard/[^\"]+)\"")]
    private static partial Regex Loaded();

    [GeneratedRegex("from '\\./([^']+)'")]
    private static partial Regex Imported();
}
