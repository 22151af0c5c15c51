using ActorCluster.Processes.Tests.Fixture;
using static ActorCluster.Dashboard.Tests.PageActions;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Lists are current, and their exports are complete and safe to open.</summary>
[Collection(OperatorSession.Name)]
public sealed class DashboardListTests(OperatorSession session)
{
    [BrowserFact]
    public async Task Keys_follow_the_cluster_and_an_export_has_every_page_or_saves_nothing()
    {
        await Task.WhenAll(Enumerable.Range(1000, 1050).Select(i => session.Client.Kv.PutAsync($"listed/{i}", "old"u8.ToArray())));
        var window = await session.OpenAsync("keys");
        var page = window.Page;
        await window.SubmitAsync("#list-keys", "listed/");
        await window.ShowsAsync("#keys-said", "100 keys, and more");
        var lines = await window.DownloadAsync("#list-keys [name=csv]");
        Assert.Equal(Enumerable.Range(1000, 1050).Select(i => $"listed/{i}"), lines.Skip(1).Select(line => line.Split(',')[0]));

        await page.RouteAsync("**/v1/kv/?*after=*limit=1000*", route => route.AbortAsync());
        await page.ClickAsync("#list-keys [name=csv]");
        await window.ShowsAsync("#keys-report", "Nothing was saved.");

        await page.DblClickAsync("#more-keys");
        await page.ClickAsync("#key-rows .pick:text-is('listed/1150')");
        await window.ShowsAsync("#value pre", "old");
        await session.Client.Kv.DeleteAsync("listed/1000");
        await session.Client.Kv.PutAsync("listed/1150", "new"u8.ToArray());
        await window.ShowsAsync("#value pre", "new");
        Assert.Equal("listed/1001", await page.TextContentAsync("#key-rows .pick"));
    }

    [BrowserFact]
    public async Task A_table_is_exported_whole_and_its_rows_disappear_with_it()
    {
        await session.SendAsync("PUT", "v1/tables/doomed?partitionKey=id:N");
        await session.SendAsync("PUT", "v1/tables/other?partitionKey=name");
        await Task.WhenAll(Enumerable.Range(0, 250)
            .Select(i => session.SendAsync("PUT", "v1/tables/doomed/items", $$"""{"id":{{i}},"a":"note;=1+1"}""")));
        var window = await session.OpenAsync("tables");
        var page = window.Page;
        await page.SelectOptionAsync("#query select", "doomed");
        await window.ShowsAsync("#tables-said", "100 items, and more");
        var lines = await window.DownloadAsync("#query [name=csv]");
        Assert.Equal(251, lines.Length);
        Assert.Contains("249,\"note;'=1+1\"", lines);

        await session.SendAsync("DELETE", "v1/tables/doomed");
        await window.ShowsAsync("#tables-said", "doomed no longer exists");
        Assert.Equal("", await page.TextContentAsync("#items"));
        await page.ClickAsync("nav a[data-view=groups]");
        await page.WaitForSelectorAsync("#groups");
        await page.GoBackAsync();
        await window.ShowsAsync("#tables-said", " item");
        Assert.DoesNotMatch("doomed|note", await page.TextContentAsync("#tables"));
    }

    [BrowserFact]
    public async Task No_way_to_split_a_line_yields_a_formula()
    {
        (string Cells, string Line)[] rows =
        [
            ("""["=1+1", -5, "a\"b", "a-b, -c"]""", "'=1+1,-5,\"a\"\"b\",\"a-b, -c\""),
            ("""["a;=1", "b\t@c", "d\n+e", " =f"]""", "\"a;'=1\",\"b\t'@c\",\"d\n'+e\",' =f"),
            ("""["a;\"=1", {"b": ";=2"}]""", "\"a;'\"\"=1\",\"{\"\"b\"\":\"\";'=2\"\"}\""),
            ("""[-5, "plain"]""", "-5,plain"),
            ("""[-5, "0+SUM(1)"]""", "'-5,0+SUM(1)"),
        ];
        var window = await session.OpenAsync("groups");
        const string format = "cells => import('/dashboard/csv.js').then(csv => csv.line(JSON.parse(cells)))";
        foreach (var (cells, line) in rows) Assert.Equal($"{line}\r\n", await window.Page.EvaluateAsync<string>(format, cells));
    }

    [BrowserFact]
    public async Task A_search_finds_active_grains_and_is_exported_whole()
    {
        await Task.WhenAll(Enumerable.Range(10, 30).Select(i => session.Client.Parcel($"found-{i}").Label("x;=1")));
        var window = await session.OpenAsync("search?kind=parcel&prefix=found-");
        await window.ShowsAsync("#found-count", "30 grains");
        var lines = await window.DownloadAsync("#save-grains");
        Assert.Equal(31, lines.Length);
        Assert.Matches("^found-39,.*x;'=1.*9223372036854775807", lines[^1]);
        await window.ExamineAsync("search-export");

        await window.Page.FillAsync("#search [name=filter]", "$active = true");
        await window.SubmitAsync("#search-grains", "found-1");
        await window.ShowsAsync("#found-count", "10 grains");
        await window.ShowsAsync("#found", "found-19");
    }

    [BrowserFact]
    public async Task A_selection_of_letters_is_retried_and_one_that_fails_again_returns()
    {
        await session.FailMailAsync("fixed", Parcels.Hostile, "unselected");
        var window = await session.OpenAsync("dead-letters");
        var page = window.Page;
        await page.CheckAsync("#all-letters");
        await page.UncheckAsync("#letter-rows tr:has-text('unselected') input");
        await window.ExamineAsync("letter-selection");
        await page.ClickAsync("#retry-letters");
        await window.ShowsAsync("dialog", "Retry 2 dead letters");
        await session.AddLettersAsync("late");
        foreach (var recipient in new[] { "fixed", "unselected", "late" }) session.Delivered[recipient] = 0;
        await page.DblClickAsync(Yes);

        await window.ShowsAsync("#letters-report", "succeeded for 2 letters, and failed for 0");
        await window.ShowsAsync("#letter-rows", "after a retry");
        await UntilAsync(() => Task.FromResult(session.Delivered["fixed"] == 1));
        Assert.Equal([Parcels.Hostile, "late", "unselected"], await session.LettersAsync());
        Assert.True(await page.IsDisabledAsync("#retry-letters"));
    }

    [BrowserFact]
    public async Task A_warning_of_several_nodes_is_shown_once()
    {
        var window = await session.OpenAsync("groups");
        var shown = await window.Page.EvaluateAsync<string[]>("""
            import('/dashboard/problems.js').then(({ problemsOf }) => problemsOf({
              about: { formed: true, node: 'n1', self: 'a' },
              currentMembers: [
                { id: 'a', name: 'n1', warnings: ['the backup to s3 is 58 s behind'] },
                { id: 'b', name: 'n2', warnings: ['its disk is full', 'the backup to s3 is 61 s behind'] },
                { id: 'c', name: 'n3', warnings: ['the backup to s3 is 60 s behind'] },
              ],
              partitions: [{ leader: 'a' }],
              warnings: ['the backup to s3 is 61 s behind'],
            }).map(([, text]) => text))
            """);
        Assert.Equal(["n2: its disk is full.", "n1 and n2: the backup to s3 is 61 s behind. Also on n3 (60)."], shown);
    }
}
