using System.Text.Json;
using ActorCluster.Processes.Tests.Fixture;
using static ActorCluster.Dashboard.Tests.PageActions;

namespace ActorCluster.Dashboard.Tests;

/// <summary>An action applies once, and only to what the user has confirmed, despite double clicks, slow responses and Back.</summary>
[Collection(OperatorSession.Name)]
public sealed class DashboardConfirmationTests(OperatorSession session)
{
    [BrowserFact]
    public async Task A_batch_changes_only_the_instances_that_its_dialog_lists_and_reports_after_Back()
    {
        var instances = session.Client.ListGrains("workflow-rental");
        await UntilAsync(() => instances.GetIndexesAsync(), all => all.Count > 0 && all.All(index => index.ReadyPartitions == 2));
        foreach (var id in new[] { "a", "b", "reused" }) await StartAsync(id);
        var window = await session.OpenAsync("groups");
        await window.NavigateAsync("workflows?name=rental&status=Running");
        var dryRuns = await window.HoldAsync("POST", "dryRun");
        await window.Page.DblClickAsync(Button("Terminate all matching"));
        await window.Page.ClickAsync(Button("Terminate all matching"));
        dryRuns.Release();
        await window.ShowsAsync("dialog", "Terminate 3 instances of rental: a, b and reused?");
        Assert.Equal(1, dryRuns.Count);

        await session.SendAsync("POST", "v1/workflows/rental/reused/terminate", "{}");
        foreach (var id in new[] { "reused", "late" }) await StartAsync(id);
        var changes = await window.HoldAsync("POST", "v1/workflows/rental");
        await window.Page.DblClickAsync(Yes);
        await changes.Arrived;
        await window.Page.GoBackAsync();
        await window.ShowsAsync("#outcomes", "Terminate instances of rental: 0 of 3");
        changes.Release();

        await window.ShowsAsync("#outcomes", "succeeded for 2 instances, and failed for 1");
        await window.ShowsAsync("#outcomes", "its ID has started again");
        await window.ExamineAsync("batch-after-back");
        var running = JsonElement.Parse(await session.SendAsync("GET", "v1/workflows/rental?status=Running")).GetProperty("instances");
        Assert.Equal(["late", "reused"], running.EnumerateArray().Select(row => row.GetProperty("id").GetString()).Order(StringComparer.Ordinal));

        Task StartAsync(string id) => session.SendAsync("POST", $"v1/workflows/rental/{id}/start?reuseId", "\"ann\"");
    }

    [BrowserFact]
    public async Task A_held_key_or_a_double_click_confirms_nothing_and_a_sent_request_cannot_be_declined()
    {
        await session.FailMailAsync("held");
        var window = await session.OpenAsync("dead-letters");
        var page = window.Page;
        var discards = await window.HoldAsync("DELETE", "v1/dead-letters");
        await page.FocusAsync(Button("Discard"));
        for (var i = 0; i < 4; i++) await page.Keyboard.DownAsync("Enter");
        await page.Keyboard.UpAsync("Enter");
        Assert.Equal("No", await page.TextContentAsync("dialog :focus"));
        await page.HoverAsync(Yes);
        await page.Mouse.DownAsync(new() { ClickCount = 2 });
        await page.Mouse.UpAsync(new() { ClickCount = 2 });
        await page.ClickAsync(No);
        await window.ClosesDialogAsync();
        Assert.Equal(0, discards.Count);

        await page.ClickAsync(Button("Discard"));
        await page.DblClickAsync(Yes);
        await window.ShowsAsync("dialog", "can no longer be canceled");
        for (var i = 0; i < 2; i++) await page.Keyboard.PressAsync("Escape");
        Assert.True(await page.IsDisabledAsync(No));
        await window.ExamineAsync("dialog-waiting");
        discards.Release();
        await window.ShowsAsync("#letters-said", "no dead letters");
        Assert.Equal(1, discards.Count);
    }

    [BrowserFact]
    public async Task An_erasure_follows_its_dry_run_and_shows_its_receipt_even_after_Back()
    {
        foreach (var identity in new[] { "erased", "erased-late" }) await session.Client.Parcel(identity).Label($"Ann of {identity}");
        var window = await session.OpenAsync("grain?kind=parcel&identity=erased");
        var page = window.Page;
        var dryRuns = await window.HoldAsync("POST", "v1/erasures");
        await page.DblClickAsync(Button("Erase"));
        await page.ClickAsync(Button("Erase"));
        dryRuns.Release();
        await window.ShowsAsync("dialog", "Erase parcel/erased? A dry run has found the stored grain");
        await page.ClickAsync(No);
        Assert.Equal((1, true), (dryRuns.Count, await ExistsAsync("erased")));

        await page.ClickAsync(Button("Edit state"));
        await page.WaitForSelectorAsync("#grain-cards textarea");
        await page.ClickAsync(Button("Erase"));
        await page.DblClickAsync(Yes);
        await window.ShowsAsync("#grain-reply", "Manual backups");
        await window.ShowsAsync("#state", "no stored state");
        await window.ExamineAsync("erasure-receipt");
        Assert.Equal((3, false, true), (dryRuns.Count, await ExistsAsync("erased"), await ExistsAsync("erased-late")));

        await window.NavigateAsync("grain?kind=parcel&identity=erased-late");
        await window.ShowsAsync("#state", "Ann of erased-late");
        await page.ClickAsync(Button("Erase"));
        await window.ShowsAsync("dialog", "Erase parcel/erased-late?");
        var erasures = await window.HoldAsync("POST", "v1/erasures");
        await page.ClickAsync(Yes);
        await erasures.Arrived;
        await page.GoBackAsync();
        await window.ClosesDialogAsync();
        erasures.Release();
        await window.ShowsAsync("#outcomes", "Erasure of parcel/erased-late");
        await window.ShowsAsync("#outcomes", "Manual backups");
        Assert.Equal(("", false), (await page.TextContentAsync("#grain-reply"), await ExistsAsync("erased-late")));

        async Task<bool> ExistsAsync(string identity) => (await session.Client.Repair.InspectAsync("parcel", identity, Soon)).Version > 0;
    }

    [BrowserFact]
    public async Task Back_closes_a_dialog_and_a_late_outcome_names_its_own_grain()
    {
        foreach (var identity in new[] { "first", "second" }) await session.Client.Parcel(identity).Label(identity);
        var window = await session.OpenAsync("grain?kind=parcel&identity=first");
        var page = window.Page;
        await window.NavigateAsync("grain?kind=parcel&identity=second");
        await window.ShowsAsync("#state", "second");
        await page.ClickAsync(Button("Delete state"));
        await page.GoBackAsync();
        await window.ClosesDialogAsync();

        await page.GoForwardAsync();
        await window.ShowsAsync("#state", "second");
        var deletions = await window.HoldAsync("DELETE", "/state");
        await page.ClickAsync(Button("Delete state"));
        await page.ClickAsync(Yes);
        await deletions.Arrived;
        await page.GoBackAsync();
        await window.ShowsAsync("#state", "first");
        deletions.Release();

        await window.ShowsAsync("#outcomes", "Delete parcel/second with its state");
        await window.ShowsAsync("#outcomes", "succeeded");
        Assert.Equal("", await page.TextContentAsync("#grain-said"));
        await window.ShowsAsync("#read-at", "was read at");
    }

    [BrowserFact]
    public async Task A_secret_survives_a_double_click_and_other_actions_but_not_leaving_the_view()
    {
        var window = await session.OpenAsync("access");
        var page = window.Page;
        var creations = await window.HoldAsync("PUT", "v1/tokens");
        await page.FillAsync("#new-token input", "shop");
        await page.DblClickAsync("#new-token button");
        await page.PressAsync("#new-token input", "Enter");
        creations.Release();
        await window.ShowsAsync("#token-text", "actk_");
        Assert.Equal(1, creations.Count);
        await window.SubmitAsync("#new-token", "shop");
        await window.ShowsAsync("#access-said", "shop");
        await window.ShowsAsync("#token-text", "actk_");
        await window.ExamineAsync("secret");

        creations = await window.HoldAsync("PUT", "v1/tokens");
        await window.SubmitAsync("#new-token", "slow");
        await creations.Arrived;
        await page.ClickAsync("nav a[data-view=groups]");
        await page.WaitForSelectorAsync("#groups");
        creations.Release();
        await window.ShowsAsync("#outcomes", "Rotate the token");
        await page.GoBackAsync();
        await window.ShowsAsync("#tokens", "slow");
        Assert.DoesNotContain("actk_", await page.ContentAsync(), StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task The_leader_button_belongs_to_the_clicked_partition()
    {
        var window = await session.OpenAsync("");
        var page = window.Page;
        // A single node has no follower that could become the leader.
        await page.EvaluateAsync("""
            import('/dashboard/cluster.js').then(({ Cluster }) => {
              const { take } = Cluster.prototype;
              Cluster.prototype.take = function (update) {
                take.call(this, update);
                this.members.set(99, { id: 99, name: 'n2', state: 'Up', leads: 0, replicas: 2 });
                for (const group of this.partitions) group.replicas[1] = [99, 0];
              };
            })
            """);
        await window.ShowsAsync("#map .rows", "n2");
        await page.ClickAsync("#map .rows .tile:text-is('0')");
        await page.HoverAsync("#map .rows .tile:text-is('1')");
        await window.ShowsAsync("#map-detail", "Partition 1");
        await page.ClickAsync("#map-choices button");
        await window.ShowsAsync("dialog", "partition 0 to n2");
    }

    [BrowserFact]
    public async Task An_open_edit_survives_other_actions_and_a_lost_reply_is_not_called_a_failure()
    {
        await session.Client.Parcel("edited").Label("Ann");
        var window = await session.OpenAsync("grain?kind=parcel&identity=edited");
        var page = window.Page;
        await page.DblClickAsync(Button("Edit state"));
        var state = (await page.InputValueAsync("#edit-state textarea")).Replace("Ann", "Bob", StringComparison.Ordinal);
        await page.FillAsync("#edit-state textarea", state);
        await page.ClickAsync(Button("Deactivate"));
        await page.ClickAsync(Yes);
        await window.ShowsAsync("#grain-said", "deactivated");
        Assert.Equal(state, await page.InputValueAsync("#edit-state textarea"));

        await window.LoseReplyAsync("PUT");
        await page.ClickAsync(Button("Replace state"));
        await window.ShowsAsync("#edit-state [role=alert]", "may or may not have taken effect");
        await page.ClickAsync(Button("Replace state"));
        await window.ShowsAsync("#grain-said", "The state was replaced.");
        await window.ShowsAsync("#state", "Bob");

        await page.ClickAsync(Button("Edit state"));
        await window.LoseReplyAsync("PUT");
        await page.FillAsync("#edit-state textarea", state.Replace("Bob", "Cleo", StringComparison.Ordinal));
        await page.ClickAsync(Button("Replace state"));
        await window.ShowsAsync("#edit-state [role=alert]", "may or may not have taken effect");
        await page.FillAsync("#edit-state textarea", state);
        await page.ClickAsync(Button("Replace state"));
        await window.ShowsAsync("#edit-state [role=alert]", "An earlier attempt may have taken effect.");
    }
}
