using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tables.Typed;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace ActorCluster.Dashboard.Tests;

/// <summary>
/// Checks that axe finds no violations in any dashboard view, in light and dark mode, at desktop and phone widths. With <c>SCREENSHOTS=FOLDER</c>,
/// saves a screenshot of each view there.
/// </summary>
[Collection(SharedClustersCollection.Name)]
public sealed class DashboardAccessibilityTests(SharedClusters clusters, LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    /// <summary>Disables transitions, because axe measures colors and must not see intermediate ones.</summary>
    static readonly BrowserNewPageOptions Still = new() { ReducedMotion = ReducedMotion.Reduce };

    readonly List<string> _found = [];

    [LongFact("ALL_FORMS")]
    public async Task Every_view_of_an_operator_is_accessible()
    {
        await using var node = await ServedDashboard.StartAsync();
        await using var client = await node.ConnectAsync();
        await client.Kv.PutAsync("greeting", """{"hello":"world"}"""u8.ToArray());
        await client.Grains.CallAsync<CounterValue>("counter", "shown", new CounterAdd { Amount = 4711 });
        await client.Tables.Of("albums", new TableShape<Album>(album => album.Artist)).PutAsync(
            new Album("ann", "Blue", "Wider than a phone: " + new string('x', 80)));
        await using var window = await browser.OpenAsync(node.Dashboard, Still);
        var page = window.Page;

        await window.ShowsAsync("#live", "Signed out");
        await window.SubmitAsync("#sign-in", "wrong");
        await ExamineAsync(window, "sign-in", "#sign-in-said", "unknown token");
        await window.SubmitAsync("#sign-in", await client.Access.CreateAsync("me", AccessRole.Operator));
        await ExamineAsync(window, "overview", "#sum-members", "1 of 1");
        await page.ClickAsync("#members .choices button");
        await page.ClickAsync("dialog button");
        await ExamineAsync(window, "question", "dialog [role=alert]", "last member");
        await page.Keyboard.PressAsync("Escape");

        await EnterAsync("groups", "#group-rows", "Partition 0");
        await ExamineAsync(window, "groups", "#group-rows", "Coordinator");
        await EnterAsync("search", "#search select", "counter");
        await window.SubmitAsync("#find-grain", "shown");
        await ExamineAsync(window, "grains", "#grain pre", "4711");
        await EnterAsync("keys", "#key-rows", "greeting");
        await page.ClickAsync("#key-rows .pick");
        await ExamineAsync(window, "keys", "#value pre", "world");
        await EnterAsync("tables", "#query", "artist");
        await window.SubmitAsync("#query", "ann");
        await ExamineAsync(window, "tables", "#items", "Blue");
        await EnterAsync("access", "#tokens", "me");
        await window.SubmitAsync("#new-token", "shop");
        await ExamineAsync(window, "access", "#tokens", "shop");
        NothingWasFound();

        async Task EnterAsync(string view, string where, string text)
        {
            await page.ClickAsync($"nav a[data-view={view}]");
            await window.ShowsAsync(where, text);
        }
    }

    [LongFact("ALL_FORMS")]
    public async Task The_warnings_about_a_lost_node_are_accessible()
    {
        var cluster = await clusters.GetAsync(16);
        await using var window = await browser.OpenAsync(DashboardTests.AddressOf(cluster.Nodes[0]), Still);
        await using var own = await browser.OpenAsync(DashboardTests.AddressOf(cluster.Nodes[2]), Still);
        await own.ShowsAsync("#sum-members", "3 of 3");

        cluster.Kill(cluster.Nodes[2]);

        // This view comes first, because the member is unreachable only until its removal.
        await ExamineAsync(window, "unreachable", "#members", "Unreachable");
        await window.Page.ClickAsync("nav a[data-view=groups]");
        await ExamineAsync(window, "groups-unreachable", "#group-rows .bad", "");
        await ExamineAsync(own, "old", "#problems", "No updates from this node");
        await cluster.RestoreAsync();
        NothingWasFound();
    }

    async Task ExamineAsync(BrowserWindow window, string view, string where, string text)
    {
        await window.ShowsAsync(where, text);
        foreach (var width in (int[])[375, 1280])
        {
            await window.Page.SetViewportSizeAsync(width, 800);
            foreach (var scheme in (ColorScheme[])[ColorScheme.Dark, ColorScheme.Light])
            {
                await window.Page.EmulateMediaAsync(new() { ColorScheme = scheme });
                var (name, result) = ($"{view}-{width}-{scheme}", await window.Page.RunAxe());
                Assert.NotEmpty(result.Passes);
                _found.AddRange(
                    from rule in result.Violations
                    from element in rule.Nodes
                    select $"{name}: {rule.Id} at {element.Target}:"
                        + $" {element.Any.Concat(element.All).Concat(element.None).FirstOrDefault()?.Message ?? rule.Help}");
                if (Environment.GetEnvironmentVariable("SCREENSHOTS") is { } folder)
                    await window.Page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"{name}.png") });
            }
        }
    }

    void NothingWasFound() => Assert.True(_found.Count == 0, string.Join('\n', _found));

    sealed record Album(string Artist, string Title, string Notes);
}
