using System.Text;
using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Dashboard.Tests;

/// <summary>The dashboard shows data exactly and survives unusual data. The node runs in this process.</summary>
public sealed class DashboardDisplayTests(DashboardDisplayTests.OpenNode node, LocalBrowser browser)
    : IClassFixture<DashboardDisplayTests.OpenNode>, IClassFixture<LocalBrowser>
{
    const string Large = "12345678901234567890123456789012345678";

    [BrowserFact]
    public async Task The_overview_shows_the_age_of_the_backup()
    {
        await using (var without = await browser.OpenAsync(node.Http.BaseAddress!)) await without.ShowsAsync("#sum-backup", "Off");
        var folder = Directory.CreateTempSubdirectory("actorcluster-archive-");
        using (var cluster = await new ProcessClusterBuilder(Partitions: 1, "--backup-to", folder.FullName) { Nodes = 1 }.StartAsync())
        {
            await using var window = await browser.OpenAsync(DashboardTests.AddressOf(cluster.Nodes[0]));
            await window.ShowsAsync("#sum-backup", " s");
        }

        folder.Delete(recursive: true);
    }

    [BrowserFact]
    public async Task The_page_opens_at_its_skip_link_and_plots_latencies_of_any_range()
    {
        await using var window = await browser.OpenAsync(new Uri(node.Http.BaseAddress!, "#main"));
        await window.ShowsAsync("#sum-members", "1 of 1");
        Assert.True(await window.Page.IsVisibleAsync("#overview"));

        await window.Page.EvaluateAsync("""
            import('/dashboard/plot.js').then(async ({ Plot }) => {
              for (const values of [[0.01, 5, 90000], [0, 0, 0], [10, 10, 10], [null, null, null], [0, 3, null]]) {
                const card = document.querySelector('#time').cloneNode(false);
                card.append(document.querySelector('#time .plot').cloneNode(false));
                document.querySelector('#time').after(card);
                new Plot(card, () => values, String, true).show([[1000], [2000]]);
                await new Promise(requestAnimationFrame);
              }
            })
            """);
    }

    [BrowserFact]
    public async Task Values_items_and_exported_files_keep_every_digit_and_name()
    {
        await PutAsync("v1/kv/exact", $$"""{"b":{{Large}},"1":1.50,"b":[],"text":"a, \"b\": {"}""");
        await PutAsync("v1/tables/two%20%20spaces?partitionKey=pk&sortKey=sk", "");
        await PutAsync("v1/tables/two%20%20spaces/items", $$"""{"pk":"a","sk":"1","constructor":-{{Large}},"none":null}""");
        await PutAsync("v1/tables/two%20%20spaces/items", """{"pk":"a","sk":"2"}""");
        await PutAsync("v1/tables/two%20%20spaces/items", """{"pk":"b","sk":"1"}""");
        await using var window = await browser.OpenAsync(new Uri(node.Http.BaseAddress!, "#/keys"));
        var page = window.Page;

        await page.ClickAsync("#key-rows .pick");
        await window.ShowsAsync("#value pre", "text");
        var indented = $"{{\n  \"b\": {Large},\n  \"1\": 1.50,\n  \"b\": [],\n  \"text\": \"a, \\\"b\\\": {{\"\n}}";
        Assert.Equal(indented, await page.TextContentAsync("#value pre"));
        const string count = "import('/dashboard/words.js').then(words => words.count(JSON.rawJSON('18446744073709551615')))";
        Assert.Equal("18,446,744,073,709,551,615", await page.EvaluateAsync<string>(count));

        await page.ClickAsync("nav a[data-view=tables]");
        await window.ShowsAsync("[data-key=partition]", "pk");
        await window.ShowsAsync("#tables-said", "3 items"); // The table is listed before any key is entered.
        await window.SubmitAsync("#query", "a");
        await window.ShowsAsync("#tables-said", "2 items");
        await window.ShowsAsync("#items", Large);
        var download = await page.RunAndWaitForDownloadAsync(() => page.ClickAsync("#query [name=csv]"));
        Assert.Equal($"pk,sk,constructor,none\r\na,1,-{Large},null\r\na,2,,\r\n", await File.ReadAllTextAsync(await download.PathAsync()));
        window.HasNoComplaints();
    }

    [BrowserFact]
    public async Task A_page_on_which_any_visitor_can_edit_says_so()
    {
        await using var window = await browser.OpenAsync(node.Http.BaseAddress!);
        await window.ShowsAsync("#live", "Live");
        Assert.Equal("Open access", await window.Page.TextContentAsync("#operator"));
    }

    [BrowserFact]
    public async Task A_count_that_is_not_finished_is_not_shown_as_a_total()
    {
        await using var window = await browser.OpenAsync(node.Http.BaseAddress!);
        var survey = "\"time\":null,\"isComplete\":false";
        // A real count of so few grains ends before a page can show it.
        await window.Page.RouteAsync("**/dashboard/statistics?*", route => route.FulfillAsync(new()
        {
            Body = $$"""
                {"missing":[],"calls":{"rate":0,"count":0,"failures":0},"history":[],"faults":[],"hottest":[],
                 "kinds":[{"kind":"cart","loaded":1,"stored":0,"bytes":0,"methods":[]}],
                 "sizes":{{{survey}},"count":0,"top":[]},"reminders":{{{survey}},"count":0,"overdue":0,"top":[]} }
                """,
        }));
        await window.Page.ClickAsync("nav a[data-view=grains]");
        await window.ShowsAsync("#kinds", "cart");
        Assert.Equal(["Counting …", "Counting …"], await window.Page.Locator("#sum-stored, #sum-overdue").AllTextContentsAsync());
        Assert.DoesNotContain("0", await window.Page.TextContentAsync("#kinds tbody"), StringComparison.Ordinal);
        Assert.False(await window.Page.IsVisibleAsync("#largest .empty"));

        survey = "\"time\":1000,\"isComplete\":false";
        await window.ShowsAsync("#sum-stored", "incomplete");
        survey = "\"time\":1000,\"isComplete\":true";
        await window.Page.WaitForSelectorAsync("#largest .empty");
        Assert.Matches("^0 with [^,]*$", await window.Page.TextContentAsync("#sum-stored"));
    }

    [BrowserFact]
    public async Task Hundreds_of_application_nodes_are_summarized_and_their_versions_stay_text()
    {
        const string Hostile = "<img src=x onerror=alert(1)>";
        var nodes = Enumerable.Range(100, 300).Select(i => $$"""
            {"name":"app{{i}}","application":"shop","version":"{{Hostile}}","zone":"a","isApplicationNode":true,"guests":2,
             "cpuPercent":{{(i == 399 ? 95 : 5)}},"memoryPercent":7,"isDraining":{{(i == 100 ? "true" : "false")}} }
            """);
        await using var window = await browser.OpenAsync(node.Http.BaseAddress!);
        await window.Page.RouteAsync("**/v1/deployment", route => route.FulfillAsync(new()
        {
            Body = $$"""
                {"applications":[{"name":"depot","nodes":0,"summary":"1 on 0 nodes","waiting":7,"versions":[{"version":"1","nodes":[]}]}],
                 "nodes":[{{string.Join(',', nodes)}}],"kinds":[],"unserved":[],"silent":[]}
                """,
        }));
        await window.Page.ClickAsync("nav a[data-view=deployment]");
        await window.ShowsAsync("#application-nodes-said", "600 activations on 300 nodes");
        await window.ShowsAsync("#application-node-rows", $"app100Drainingshop{Hostile}");
        await window.ShowsAsync("#application-node-rows", $"app399Upshop{Hostile}a295 %7 %");
        await window.ShowsAsync("#applications", "7 grains found no node");
        Assert.Equal(50, await window.Page.Locator("#application-node-rows tbody tr").CountAsync());
        await window.ExamineAsync("application-nodes");
    }

    async Task PutAsync(string path, string body)
    {
        using var response = await node.Http.PutAsync(path, new StringContent(body, Encoding.UTF8));
        response.EnsureSuccessStatusCode();
    }

    /// <summary>A node that requires no tokens.</summary>
    public sealed class OpenNode : IAsyncLifetime
    {
        ServedDashboard _node = null!;

        public HttpClient Http { get; } = new();

        public async Task InitializeAsync()
        {
            _node = await ServedDashboard.StartAsync(more: options => options.Tokens = false);
            Http.BaseAddress = _node.Dashboard;
        }

        public async Task DisposeAsync()
        {
            Http.Dispose();
            await _node.DisposeAsync();
        }
    }
}
