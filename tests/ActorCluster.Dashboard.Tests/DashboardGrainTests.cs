using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using static ActorCluster.Dashboard.Tests.Parcels;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Tests the views for application developers in a real browser, on two nodes.</summary>
public sealed class DashboardGrainTests(Parcels cluster, LocalBrowser browser) : IClassFixture<Parcels>, IClassFixture<LocalBrowser>
{
    [BrowserFact]
    public async Task A_busy_grain_shows_why_its_calls_are_not_batched()
    {
        await using var window = await cluster.OpenAsync(browser, "grains?kind=parcel");
        var shown = window.ShowsAsync("#hottest", "IParcel.Weigh is not batched, because it can await and lacks [GroupCommit].");
        while (!shown.IsCompleted) await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => cluster.Client.Parcel(Hostile).Weigh()));
        await shown;
    }

    [BrowserFact]
    public async Task An_exception_leads_to_its_grain_and_hostile_text_stays_text()
    {
        await using var window = await cluster.OpenAsync(browser, "grains?kind=parcel");
        var page = window.Page;
        await window.ShowsAsync("#methods", "IParcel.Deliver");
        await window.ShowsAsync("#call-versions tbody", "%");
        await window.ShowsAsync("#largest tbody tr", Hostile);
        await window.ShowsAsync("#reminders", "1 overdue");
        await window.ShowsAsync("#hottest", Hostile);
        await page.ClickAsync("#faults summary:has-text('InvalidOperationException')");
        foreach (var text in (string[])[$"Cannot deliver to {Hostile}", "ParcelGrain", "---> System.IO.IOException"])
            await window.ShowsAsync("#faults [open] pre", text);
        await window.ExamineAsync("kind");

        await page.ClickAsync("#faults [open] a");
        await window.ShowsAsync("#grain h1", Hostile);
        await window.ShowsAsync("#state", "<img src=x");
        await window.ShowsAsync("#grain", $"Cannot deliver to {Hostile}");
        await window.ShowsAsync("[aria-label='Pending sends']", $"invoice/{Hostile}");
        await page.ClickAsync("#collections summary");
        await window.ShowsAsync("#collections", "Scan 25 for <img");
        await window.ExamineAsync("grain");
        await page.ClickAsync("#collections button");
        await window.ShowsAsync("#collections", "Scan 50 for <img");
    }

    [BrowserFact]
    public async Task Grains_are_listed_counted_queried_and_scanned()
    {
        await using var window = await cluster.OpenAsync(browser, "search?kind=parcel&prefix=p-");
        var page = window.Page;
        await window.ShowsAsync("#found-count", "30 grains");
        await page.ClickAsync("#more-grains");
        await page.WaitForFunctionAsync("() => new Set([...document.querySelectorAll('#found a')].map(link => link.href)).size === 30");
        await window.ShowsAsync("#indexes", "RecipientReady");

        await page.FillAsync("#search [name=filter]", "recipient <= 'Ann'");
        await window.SubmitAsync("#search-grains", "");
        await window.ShowsAsync("#found-count", "4 grains");
        await window.ShowsAsync("#found", Hostile);

        // A real build of so few grains ends before a page can show it.
        await page.RouteAsync("**/indexes", route => route.FulfillAsync(new()
        {
            Body = """{"indexes":[{"name":"Barcode","phase":"Building","partitions":4,"readyPartitions":2,"indexedGrains":9,"remainingGrains":9}]}""",
        }));
        await window.ShowsAsync("#indexes", "2 of 4 partitions ready, 9 grains left");
        await window.ExamineAsync("search");

        await page.FillAsync("#search [name=filter]", "barcode > 0");
        await window.SubmitAsync("#search-grains", "p-1");
        await window.ShowsAsync("#search-said.bad", "index");
        await page.CheckAsync("#search [name=scan]");
        await page.ClickAsync("#search-grains button");
        await window.ShowsAsync("#found-count", "10 grains");
    }

    [BrowserFact]
    public async Task Enums_are_shown_by_name()
    {
        await using var window = await cluster.OpenAsync(browser, "search?kind=parcel&prefix=p-11");
        await window.ShowsAsync("#found", "Pickup");
        Assert.Contains("Friday", await window.Page.TextContentAsync("#found"), StringComparison.Ordinal);
        await window.Page.ClickAsync("#found a");
        await window.ShowsAsync("#state", "Friday");
        await window.Page.ClickAsync("text=Edit state");
        Assert.Contains("Friday", await window.Page.InputValueAsync("textarea"), StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task An_operator_repairs_a_grain_that_cannot_activate()
    {
        var parcel = cluster.Client.Parcel("broken");
        await parcel.Scan(1);
        await using var window = await cluster.OpenAsync(browser, "grain?kind=parcel&identity=broken");
        var page = window.Page;
        await page.ClickAsync("text=Edit state");
        await window.ShowsAsync("#edit-state", "Replace state");
        await parcel.Label(ParcelGrain.Unreadable);
        await page.ClickAsync("text=Replace state");
        await window.ShowsAsync("#edit-state", "has changed since");
        await page.ClickAsync("text=Discard changes");

        await ConfirmAsync("Deactivate", "deactivated");
        await Assert.ThrowsAnyAsync<Exception>(() => parcel.Scan(1));
        await page.ClickAsync("#grain-actions >> text=Refresh");
        await window.ShowsAsync("#grain", "The label cannot be read.");
        await page.ClickAsync("text=Edit state");
        var state = await page.InputValueAsync("textarea");
        await page.FillAsync("textarea", state.Replace($"\"{ParcelGrain.Unreadable}\"", "[]", StringComparison.Ordinal));
        await page.ClickAsync("text=Replace state");
        await window.ShowsAsync("#edit-state [role=alert]", "ecipient");
        await window.ExamineAsync("repair");
        await page.FillAsync("textarea", state.Replace(ParcelGrain.Unreadable, "Cleo", StringComparison.Ordinal));
        await page.ClickAsync("text=Replace state");
        await window.ShowsAsync("#state", "Cleo");
        await window.ShowsAsync("#state", "9223372036854775807");

        await ConfirmAsync("Cancel", "canceled");
        Assert.Equal(0, await page.Locator("text=Fire now").CountAsync());
        await parcel.Scan(1);
        await page.ClickAsync("#grain-actions >> text=Refresh");
        await ConfirmAsync("Fire now", "due now");
        await UntilAsync(async () => (await window.FetchAsync("v1/kinds/parcel/grains/broken/state")).Contains("sender", StringComparison.Ordinal));
        await page.ReloadAsync();
        await ConfirmAsync("Delete state", "deleted");
        await window.ShowsAsync("#state", "no stored state");

        async Task ConfirmAsync(string button, string result)
        {
            await page.ClickAsync($"#grain button:text-is('{button}')");
            await page.ClickAsync("dialog button");
            await window.ShowsAsync("#grain-said", result);
        }
    }

    [BrowserFact]
    public async Task A_rollout_is_shown_with_the_work_that_no_node_can_handle()
    {
        await using var window = await cluster.OpenAsync(browser, "deployment");
        foreach (var text in (string[])["post", "Rolling out", "1 of 2 nodes"]) await window.ShowsAsync("#applications", text);
        await window.ShowsAsync("#deployed-nodes", "n2post2.0");
        await window.ShowsAsync("#deployed-kinds", "parcel");
        await window.ShowsAsync("#unserved", "invoice");
        await window.ExamineAsync("deployment");
    }

    [BrowserFact]
    public async Task A_token_for_one_kind_sees_no_other_kind_and_cannot_repair()
    {
        await cluster.Client.Grains.CallAsync<CounterValue>("counter", "visits", new CounterAdd { Amount = 4711 });
        var token = await cluster.Client.Access.CreateAsync("counters", AccessRole.Writer, new AccessLimits { Kinds = { "counter" } });
        await using var window = await cluster.OpenAsync(browser, "grains", token);
        var page = window.Page;
        await window.ShowsAsync("#largest", "counter/visits");
        Assert.DoesNotContain("parcel", await window.FetchAsync("dashboard/statistics"), StringComparison.OrdinalIgnoreCase);
        await page.ClickAsync("nav a[data-view=search]");
        await page.ClickAsync("#found a");
        await window.ShowsAsync("#state", "4711");
        Assert.Equal(["Refresh", "Call a method"], await page.Locator("#grain button").AllTextContentsAsync());
        Assert.Equal(["counter"], await page.Locator("#search option").AllTextContentsAsync());
        await page.ClickAsync("nav a[data-view=deployment]");
        await window.ShowsAsync("#deployed-nodes", "n1");
        Assert.DoesNotMatch("parcel|invoice", await page.TextContentAsync("#deployment"));
        foreach (var view in (string[])["grains", "search", "grain"])
        {
            await page.EvaluateAsync("view => { location.hash = `#/${view}?kind=parcel&identity=p-10`; }", view);
            await window.ShowsAsync($"#{view}-said", "it is limited to grains counter");
        }
    }

    [Fact]
    public async Task Only_operators_get_stack_traces_and_a_token_for_keys_gets_no_kind()
    {
        await Assert.ThrowsAnyAsync<Exception>(() => cluster.Client.Parcel(Hostile).Deliver());
        var ofKind = await ReadAsync("parcels", new() { Kinds = { "parcel" } });
        Assert.Contains("InvalidOperationException", ofKind, StringComparison.Ordinal);
        Assert.DoesNotMatch("Cannot deliver|ParcelGrain|counter", ofKind);
        Assert.DoesNotMatch("parcel|counter", await ReadAsync("keys", new() { Keys = { "a/" } }));

        async Task<string> ReadAsync(string name, AccessLimits limits)
        {
            using var http = new HttpClient { BaseAddress = cluster.Dashboard };
            http.DefaultRequestHeaders.Authorization = new("Bearer", await cluster.Client.Access.CreateAsync(name, AccessRole.Reader, limits));
            return await UntilAsync(
                async () => await (await http.GetAsync("dashboard/statistics")).Content.ReadAsStringAsync(),
                text => text.Contains("\"missing\":[]", StringComparison.Ordinal));
        }
    }
}
