using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tables.Typed;
using Microsoft.Playwright;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Tests the dashboard as users see it, in a real browser against real nodes.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class DashboardTests(SharedClusters clusters, LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    [BrowserFact]
    public async Task A_killed_node_is_shown_and_its_own_page_is_marked_stale_until_it_returns()
    {
        var cluster = await clusters.GetAsync(16);
        await using var window = await browser.OpenAsync(AddressOf(cluster.Nodes[0]));
        var page = window.Page;
        await window.ShowsAsync("#sum-members", "3 of 3");
        await window.ShowsAsync("#sum-partitions", "16 of 16");
        // 16 leaders plus one in the legend
        await page.WaitForFunctionAsync(
            "() => document.querySelectorAll('#map .row').length === 3 && document.querySelectorAll('#map .tile.leads').length === 17");
        await page.FocusAsync("#map .rows .tile");
        await page.Keyboard.PressAsync("ArrowRight");
        await window.ShowsAsync("#map-detail", "Partition 1: ");
        await using var own = await browser.OpenAsync(AddressOf(cluster.Nodes[2]));
        await own.ShowsAsync("#live", "Live");
        window.HasNoComplaints();
        own.HasNoComplaints();

        cluster.Kill(cluster.Nodes[2]);
        await own.ShowsAsync("#problems", "No updates from this node since");
        await window.ShowsAsync("#problems", "n3 is unreachable");
        await window.ShowsAsync("#members", "Unreachable");
        await window.ShowsAsync("#events", "n3 is unreachable");
        await window.ShowsAsync("#sum-partitions", "16 of 16");

        await cluster.RestoreAsync();
        await window.ShowsAsync("#sum-members", "3 of 3");
        await page.WaitForFunctionAsync("() => document.querySelector('#problems').textContent === ''");
        await own.ShowsAsync("#live", "Live");
    }

    [BrowserFact]
    public async Task User_content_stays_text()
    {
        const string Hostile = "<img src=x onerror=alert(1)>";
        var cluster = await clusters.GetAsync(16);
        await cluster.WriteAsync(cluster.Nodes[0], "hostile/" + Hostile, Hostile);
        await using var window = await browser.OpenAsync(new Uri(AddressOf(cluster.Nodes[0]), "/#/keys"));
        var page = window.Page;
        await window.SubmitAsync("#list-keys", "hostile/");
        await page.WaitForFunctionAsync("() => document.querySelector('#keys-said').textContent === '1 key'");
        await page.ClickAsync("#key-rows .pick");
        await window.ShowsAsync("#value pre", Hostile);
        Assert.Equal(0, await page.Locator("main img").CountAsync());
        window.HasNoComplaints();
    }

    [BrowserFact]
    public async Task The_response_to_a_superseded_request_is_not_shown()
    {
        await using var window = await browser.OpenAsync(AddressOf((await clusters.GetAsync(16)).Nodes[0]));
        await window.ShowsAsync("#live", "Live");
        var shown = await window.Page.EvaluateAsync<string[]>("""
            import('/dashboard/keys.js').then(async ({ Keys }) => {
              const answers = [];
              window.fetch = () => new Promise(
                  answer => answers.push(key => answer({ ok: true, text: async () => JSON.stringify({ items: [{ key, version: 1 }] }) })));
              const keys = new Keys();
              keys.enter();
              keys.enter();
              answers[1]('newer');
              await new Promise(next => setTimeout(next));
              answers[0]('older');
              await new Promise(next => setTimeout(next));
              return [...document.querySelectorAll('#key-rows .pick')].map(key => key.textContent);
            })
            """);
        Assert.Equal(["newer"], shown);
    }

    [BrowserFact]
    public async Task A_removed_node_is_shown_while_its_replicas_are_missing()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 2, "--grace-period", "1s").StartAsync();
        await using var window = await browser.OpenAsync(AddressOf(cluster.Nodes[0]));

        cluster.Kill(cluster.Nodes[2]);

        await window.ShowsAsync("#problems", "2 of 2 partitions have lost a replica on n3");
        await window.ShowsAsync("#members", "Removed");
        await window.ShowsAsync("#sum-members", "2 of 3");
        Assert.Equal(1, await window.Page.Locator("#problems > *", new() { HasText = "lost a replica" }).CountAsync());
        window.HasNoComplaints();
    }

    /// <summary>With <c>SCREENSHOTS=FOLDER</c>, saves a screenshot of each view there.</summary>
    [BrowserFact]
    public async Task Groups_grains_and_tables_are_shown_on_a_phone_in_dark_mode()
    {
        var node = (await clusters.GetAsync(16)).Nodes[0];
        await using var client = await ActorClusterClient.ConnectAsync([node.Settings.Address], new() { RequestTimeout = ProcessCluster.Patience });
        await client.Grains.CallAsync<CounterValue>("counter", "shown", new CounterAdd { Amount = 4711 });
        await client.Tables.Of("albums", new TableShape<Album>(album => album.Artist)).PutAsync(new Album("ann", "<b>Blue</b>"));
        await using var window = await browser.OpenAsync(
            AddressOf(node),
            new() { ViewportSize = new() { Width = 375, Height = 740 }, ColorScheme = ColorScheme.Dark });
        var page = window.Page;

        await FitsAsync("overview", "#members", "n3");
        await page.ClickAsync("nav a[data-view=groups]");
        await FitsAsync("groups", "#group-rows", "artition 15");
        await FindAsync("search", "#find-grain", "counter", "shown");
        await FitsAsync("grains", "#grain pre", "4711");
        await FindAsync("tables", "#query", "albums", "ann");
        await FitsAsync("tables", "#items", "<b>Blue</b>");
        window.HasNoComplaints();

        async Task FindAsync(string view, string form, string choice, string text)
        {
            await page.EvaluateAsync("view => { location.hash = '#/' + view; }", $"{view}?kind={choice}");
            await window.ShowsAsync($"#{view} select", choice);
            if (view == "search") Assert.Equal(choice, await page.InputValueAsync("#search select"));
            if (view == "tables") await window.ShowsAsync(form, "artist");
            await window.SubmitAsync(form, text);
        }

        async Task FitsAsync(string view, string where, string text)
        {
            await window.ShowsAsync(where, text);
            await page.WaitForFunctionAsync("() => document.documentElement.scrollWidth <= innerWidth");
            if (Environment.GetEnvironmentVariable("SCREENSHOTS") is { } folder)
                await page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"{view}.png") });
        }
    }

    sealed record Album(string Artist, string Title);

    [BrowserFact]
    public async Task With_tokens_the_page_signs_in_confirms_commands_and_signs_out()
    {
        await using var node = await ServedDashboard.StartAsync();
        await using var client = await node.ConnectAsync();
        var token = await client.Access.CreateAsync("me", AccessRole.Operator);

        await using var window = await browser.OpenAsync(node.Dashboard);
        var page = window.Page;
        await window.ShowsAsync("#live", "Signed out");
        await page.FillAsync("#sign-in input", "wrong");
        await page.ClickAsync("#sign-in button");
        await window.ShowsAsync("#sign-in-said", "unknown token");
        await window.SubmitAsync("#sign-in", token);
        await window.ShowsAsync("#live", "Live");
        await window.ShowsAsync("#sum-members", "1 of 1");
        Assert.Equal("", await page.EvaluateAsync<string>("document.cookie"));
        await window.ShowsAsync("#operator", "Operator me");
        await page.ClickAsync("#members .choices button");
        await window.ShowsAsync("dialog", "Drain n1? It leaves the cluster permanently");
        await page.ClickAsync("dialog button");
        await window.ShowsAsync("dialog [role=alert]", "n1 is the last member that stays");
        await page.ClickAsync("dialog button.quiet");
        await page.WaitForFunctionAsync("() => !document.querySelector('dialog')");
        await page.ClickAsync("nav a[data-view=access]");
        await page.FillAsync("#new-token input", "shop");
        await page.FillAsync("#new-token [name=only]", "orders/");
        await page.ClickAsync("#new-token button");
        await window.ShowsAsync("#token-text", "actk_");
        await window.ShowsAsync("#tokens", "orders/");
        await page.ClickAsync("#tokens tbody tr:last-child .choices button:last-child");
        await window.ShowsAsync("dialog", "Revoke shop?");
        await page.ClickAsync("dialog button");
        await page.WaitForFunctionAsync("() => !document.querySelector('#tokens').textContent.includes('shop')");
        await page.ClickAsync("#sign-out");
        await window.ShowsAsync("#live", "Signed out");
    }

    internal static Uri AddressOf(NodeProcess node) => new($"http://127.0.0.1:{node.Settings.HttpPort}/");
}
