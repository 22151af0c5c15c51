using System.Text.Json;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Tables.Typed;
using static ActorCluster.Dashboard.Tests.PageActions;
using static ActorCluster.Dashboard.Tests.Parcels;

namespace ActorCluster.Dashboard.Tests;

/// <summary>An operator calls a grain, and edits keys and items.</summary>
[Collection(OperatorSession.Name)]
public sealed class DashboardEditTests(OperatorSession session)
{
    [BrowserFact]
    public async Task A_method_runs_once_although_its_reply_is_lost_and_its_error_stays_text()
    {
        var window = await session.OpenAsync($"grain?kind=counter&identity={Uri.EscapeDataString(Hostile)}");
        var page = window.Page;
        await page.DblClickAsync(Button("Call a method"));
        await page.SelectOptionAsync("dialog select", "CounterAdd");
        Assert.Contains("\"amount\"", await page.InputValueAsync("dialog textarea"), StringComparison.Ordinal);
        await page.FillAsync("dialog textarea", """{"amount":5}""");
        await window.ExamineAsync("call");
        await window.LoseReplyAsync("POST");
        await page.DblClickAsync(Yes);
        await window.ShowsAsync("dialog", "may or may not have taken effect");
        await page.ClickAsync(Yes);
        await window.ShowsAsync("#grain-reply", "\"value\": \"5\"");
        await window.ShowsAsync("#state", "5");
        await window.ExamineAsync("reply");

        await window.NavigateAsync("grain?kind=parcel&identity=called");
        await window.ShowsAsync("#state", "no stored state");
        await page.ClickAsync(Button("Call a method"));
        await page.SelectOptionAsync("dialog select", "Label");
        await page.FillAsync("dialog textarea", JsonSerializer.Serialize(Hostile));
        await page.ClickAsync(Yes);
        await window.ShowsAsync("#grain-reply", "Reply of Label");
        await window.ShowsAsync("#state", "<img");
        await page.ClickAsync(Button("Call a method"));
        await page.SelectOptionAsync("dialog select", "Deliver");
        await page.ClickAsync(Yes);
        await window.ShowsAsync("dialog [role=alert]", $"Cannot deliver to {Hostile}");
    }

    [BrowserFact]
    public async Task An_edited_key_keeps_its_type_its_line_breaks_and_its_lifetime()
    {
        var lease = JsonElement.Parse(await session.SendAsync("POST", "v1/leases?ttl=1h&prefix=edit/")).GetProperty("id").GetString()!;
        await session.SendAsync("PUT", $"v1/kv/edit/leased?lease={Uri.EscapeDataString(lease)}", "1");
        await session.SendAsync("PUT", "v1/kv/edit/%3Cb%3E%3F?ttl=1h", "[\r\n1]");
        await session.Client.Kv.PutAsync("edit/binary", new byte[] { 0xff });
        var window = await session.OpenAsync("keys");
        var page = window.Page;
        await window.SubmitAsync("#list-keys", "edit/");

        await EditAsync("edit/<b>?", "[\n2]");
        await window.ExamineAsync("edit-key");
        await window.LoseReplyAsync("PUT");
        await page.ClickAsync(Yes);
        await window.ShowsAsync("dialog", "may or may not have taken effect");
        await SaveAsync(window);
        await window.ShowsAsync("#value pre", "2");
        Assert.Matches("""\[\\r\\n2\]","contentType":"application/json; charset=utf-8","ttlMs":3\d{6}""", await ReadAsync("prefix=edit/%3C"));

        await EditAsync("edit/leased", "2");
        await SaveAsync(window);
        Assert.Contains("\"value\":\"2\"", await ReadAsync($"lease={Uri.EscapeDataString(lease)}"), StringComparison.Ordinal);

        await EditAsync("edit/binary", "/v8=");
        await SaveAsync(window);
        Assert.Contains("\"base64\":\"/v8=\"}", await ReadAsync("prefix=edit/binary"), StringComparison.Ordinal);

        await EditAsync("edit/leased", "3");
        await session.SendAsync("PUT", "v1/kv/edit/leased", "4");
        await page.ClickAsync(Yes);
        await window.ShowsAsync("dialog", "has changed since");

        Task<string> ReadAsync(string query) => session.SendAsync("GET", $"v1/kv?{query}");

        async Task EditAsync(string key, string text)
        {
            await page.ClickAsync($"#key-rows .pick:text-is('{key}')");
            await page.ClickAsync(Button("Edit value"));
            await page.FillAsync("dialog textarea", text);
        }
    }

    [BrowserFact]
    public async Task An_edited_item_keeps_its_sets_its_digits_and_concurrent_changes()
    {
        const string large = "12345678901234567890123456789012345678";
        const string item = "v1/tables/songs/items?partitionKey=7";
        await session.Client.Tables.Of("songs", new TableShape<Song>(song => song.Id)).PutAsync(new Song(7, "Blue", 1, "draft", ["jazz"], [1]));
        var window = await session.OpenAsync("tables");
        var page = window.Page;
        await page.SelectOptionAsync("#query select", "songs");
        await window.ShowsAsync("#items", "Blue");

        await EditAsync(("\"Blue\"", $"\"<b>Red</b>\", \"none\": null, \"large\": {large}"), ("\"note\": \"draft\",", ""));
        await window.ExamineAsync("edit-item");
        await session.SendAsync("PATCH", $"{item}&update=SET plays = :two", """{"two":2}""");
        await window.LoseReplyAsync("PATCH");
        await page.ClickAsync(Yes);
        await window.ShowsAsync("dialog", "may or may not have taken effect");
        await SaveAsync(window);
        await window.ShowsAsync("#items", large);
        Assert.Equal(
            $$"""{"cover":"AQ==","id":7,"large":{{large}},"none":null,"plays":2,"tags":["jazz"],"title":"<b>Red</b>"}""",
            await session.SendAsync("PATCH", $"{item}&update=SET plays = :two&condition=attribute_type(tags, :ss)", """{"two":2,"ss":"SS"}"""));

        await RejectsAsync(("jazz", "pop"), "a set or a binary");
        await RejectsAsync(("\"id\": 7", "\"id\": 8"), "part of the key");
        await RejectsAsync(("\"none\"", "\"a-b\""), "cannot name the attribute");
        await EditAsync(("\"none\"", "\"added\": 1, \"none\""));
        await session.SendAsync("DELETE", item);
        await page.ClickAsync(Yes);
        await window.ShowsAsync("dialog", "The item was deleted");

        async Task EditAsync(params (string Old, string New)[] changes)
        {
            await page.ClickAsync(Button("Edit"));
            var json = await page.InputValueAsync("dialog textarea");
            await page.FillAsync("dialog textarea", changes.Aggregate(json, (text, to) => text.Replace(to.Old, to.New, StringComparison.Ordinal)));
        }

        async Task RejectsAsync((string Old, string New) change, string reason)
        {
            await EditAsync(change);
            await page.ClickAsync(Yes);
            await window.ShowsAsync("dialog [role=alert]", reason);
            await page.ClickAsync(No);
        }
    }

    static async Task SaveAsync(BrowserWindow window)
    {
        await window.Page.ClickAsync(Yes);
        await window.ClosesDialogAsync();
    }

    sealed record Song(int Id, string Title, int Plays, string Note, HashSet<string> Tags, byte[] Cover);
}
