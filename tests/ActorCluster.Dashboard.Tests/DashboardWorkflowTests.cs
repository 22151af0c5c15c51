using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;
using ActorCluster.Workflows;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Tests the dashboard's views of workflows in a real browser.</summary>
public sealed class DashboardWorkflowTests(LocalBrowser browser) : IClassFixture<LocalBrowser>, IAsyncLifetime
{
    const string Markup = "<img src=x onerror=alert(1)>";
    const string Status = "#workflow-cards .state";

    ServedDashboard _node = null!;
    ActorClusterClient _client = null!;

    public async Task InitializeAsync()
    {
        _node = await ServedDashboard.StartAsync(
            more: options => options.RequestTimeout = TimeSpan.FromMinutes(1),
            kinds: kinds =>
            {
                ShipmentWorkflow.AddTo(kinds.AddWorkflows(() => new Batches()));
                RentalWorkflow.AddTo(kinds);
            });
        await using var first = await _node.ConnectAsync();
        var token = await first.Access.CreateAsync("me", AccessRole.Operator);
        _client = await ActorClusterClient.ConnectAsync([_node.Address], new() { RequestTimeout = WaitTimeout, Token = token });
        foreach (var kind in new[] { "workflow-shipment", "workflow-refund" })
            await UntilAsync(() => _client.ListGrains(kind).GetIndexesAsync(), all => all.Count > 0 && all.All(index => index.ReadyPartitions == 1));
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _node.DisposeAsync();
    }

    [BrowserFact]
    public async Task A_writer_starts_and_signals_an_instance_whose_markup_stays_text()
    {
        const string id = Markup + "/ü?&#%";
        await using var window = await SignInAsync(AccessRole.Writer, "workflows?name=shipment");
        await ConfirmAsync(window, "Start an instance", id, """{"Itme":"book"}""");
        await window.ShowsAsync("dialog [role=alert]", "invalid input");
        await window.ExamineAsync("workflow-start");
        await window.Page.Keyboard.PressAsync("Escape");
        await ConfirmAsync(window, "Start an instance", id, $$"""{"Item":"{{Markup}}"}""");
        await window.ShowsAsync("#timeline-rows", "Delivered");
        await window.ShowsAsync("#workflow-cards pre", Markup);

        await ExpandAsync(window, "label");
        await window.Page.ClickAsync("#timeline-rows a");
        await window.ShowsAsync("#timeline-rows", "print");
        await window.Page.ClickAsync("#workflow-cards a");
        await window.ShowsAsync("#workflow h1", id);
        await ExpandAsync(window, "book");
        await ConfirmAsync(window, "Signal", null, """{"By":""}""");
        await window.ShowsAsync("#workflow-cards", $"{Markup} was lost.");
        await window.ShowsAsync("#timeline [open] pre", $"No truck takes {Markup}.");
        await window.ExamineAsync("workflow-markup");

        await window.Page.ClickAsync("#workflow h1 a");
        await window.ShowsAsync("#workflow-counts a[href$='shipment&status=Failed']", "1");
        await window.Page.ClickAsync("#workflow-counts a[href$='shipment&status=Failed']");
        await window.ShowsAsync("#instances h2", "Failed instances");
        await window.ShowsAsync("#instance-rows", id);
        await window.ExamineAsync("workflows");
        await window.SubmitAsync("#find-instance", "unknown");
        await window.ShowsAsync("#workflow-said", "has not started");
    }

    [BrowserFact]
    public async Task A_restart_shows_discarded_rows_and_short_steps_stay_visible_next_to_months()
    {
        await _client.Workflow<ShipmentWorkflow>("order-17").StartAsync(new Shipment("piano", Boxes: 2));
        await using var window = await SignInAsync(AccessRole.Writer, "workflow?name=shipment&id=order-17");
        await window.ShowsAsync("#timeline-rows", "Delivered");
        await ConfirmAsync(window, "Terminate", "The label is wrong.");
        await window.ShowsAsync("#workflow-cards", "The label is wrong.");
        await ExpandAsync(window, "label");
        await ConfirmAsync(window, "Restart from here");
        await window.ShowsAsync("#timeline .discarded", "label");
        await window.ShowsAsync("#timeline details:last-child", "Delivered");
        await window.ExamineAsync("workflow-timeline");

        var retried = window.Page.Locator("#timeline summary", new() { HasText = "3 attempts" });
        Assert.Equal(2, await retried.Locator(".failed").CountAsync());
        Assert.True((await retried.Locator(".waited").BoundingBoxAsync())!.Width > 10);
        await window.Page.SelectOptionAsync("#timeline [name=scale]", "linear");
        Assert.True((await retried.Locator(".waited").BoundingBoxAsync())!.Width < 10);
        await window.Page.SelectOptionAsync("#timeline [name=only]", "open");
        Assert.Equal(["Delivered"], await window.Page.Locator("#timeline .name").AllTextContentsAsync());
        await ConfirmAsync(window, "Cancel");
        await window.ShowsAsync(Status, "Canceled");
    }

    [BrowserFact]
    public async Task A_writer_can_resume_a_paused_instance_and_a_reader_cannot()
    {
        await _client.Workflow<ShipmentWorkflow>("big").StartAsync(new Shipment("book", ShipmentWorkflow.TooManyBoxes));
        await using var reader = await SignInAsync(AccessRole.Reader, "workflow?name=shipment&id=big");
        await reader.ShowsAsync(Status, "Paused");
        Assert.Equal(["Query"], await reader.Page.Locator("#workflow button:visible").AllTextContentsAsync());

        await using var writer = await SignInAsync(AccessRole.Writer, "workflow?name=shipment&id=big");
        await ConfirmAsync(writer, "Resume");
        // The page ignores input until the response closes the modal dialog.
        await UntilAsync(async () => await writer.Page.Locator("dialog[open]").CountAsync() == 0);
        await writer.Page.FillAsync("#timeline [name=text]", "resumed");
        await writer.ShowsAsync("#timeline-rows", "Resumed");
    }

    [BrowserFact]
    public async Task A_history_of_50000_entries_is_shown_in_pages()
    {
        var run = _client.Workflow<Batches>("all");
        await run.StartAsync(260);
        for (var entries = 10_000; entries < 50_000; entries += 10_000)
            await UntilAsync(() => run.GetInfoAsync(), info => info.HistoryLength >= entries);
        await UntilAsync(() => run.GetInfoAsync(), info => info.Status == WorkflowStatus.Paused);
        await using var window = await SignInAsync(AccessRole.Reader, "workflow?name=batches&id=all");
        await window.ShowsAsync("#timeline-pages", "Page 1 of");

        // The page reads the history with 200 consecutive requests, so each timeout covers only a tenth of them.
        for (var page = 25; page <= 250; page += 25)
        {
            await window.Page.FillAsync("#timeline [name=page]", $"{page}");
            await window.ShowsAsync("#timeline-rows", $"#{(100 * page) - 1} step");
        }

        Assert.Equal(100, await window.Page.Locator("#timeline details").CountAsync());
        await window.Page.SelectOptionAsync("#timeline [name=only]", "errors");
        await window.ShowsAsync("#timeline .name", "Paused");
        await window.ExamineAsync("workflow-long");
    }

    [BrowserFact]
    public async Task A_writer_updates_an_instance_and_removes_a_signal_and_a_reader_queries_it()
    {
        await using var window = await SignInAsync(AccessRole.Writer, "workflows?name=rental");
        await ConfirmAsync(window, "Start an instance", "r1", $"\"{Markup}\"", Markup);
        await window.ShowsAsync("#workflow-inspection", "The condition");
        await ConfirmAsync(window, "Update", "Extend", """{"Days":13}""");
        await window.ShowsAsync("dialog [role=alert]", $"has failed: No car is free for {Markup}");
        await window.Page.Keyboard.PressAsync("Escape");
        await ConfirmAsync(window, "Update", "Extend", """{"Days":2}""");
        await window.ShowsAsync("#workflow-reply pre", "3");
        await window.ShowsAsync("#workflow-cards", "\"Days\": 3");
        await window.ShowsAsync("#workflow-inspection", "key car/1");
        await ConfirmAsync(window, "Signal", Markup, $"\"{Markup}\"", Markup);
        await window.ShowsAsync("#workflow-inspection", $"key {Markup} · no known wait has this name");
        await window.ExamineAsync("workflow-inspection");

        await using var reader = await SignInAsync(AccessRole.Reader, "workflow?name=rental&id=r1");
        await ConfirmAsync(reader, "Query", "GetPrice", """{"PerDay":10000000000000001}""");
        await reader.ShowsAsync("#workflow-reply pre", "30000000000000003");
        Assert.Equal(["Query"], await reader.Page.Locator("#workflow button:visible").AllTextContentsAsync());

        await ConfirmAsync(window, "Remove");
        await window.ShowsAsync("#timeline-rows", "Signal removed");
        await ConfirmAsync(window, "Signal", null, """{"By":"ann"}""");
        await window.ShowsAsync(Status, "Completed");
    }

    [BrowserFact]
    public async Task An_instance_shows_its_limit_and_its_checkpoint()
    {
        await _client.Workflow<WashWorkflow>("w1").StartAsync("north red blue");
        await using var window = await SignInAsync(AccessRole.Writer, "workflow?name=wash&id=w1");
        await window.ShowsAsync("#workflow-inspection", "is soaped");
        await window.ShowsAsync("#workflow-inspection", "The limit bay/north (1 at a time)");
        await window.ShowsAsync("#timeline-rows", "Waits for the limit bay");
        await window.ExamineAsync("workflow-limit");
        await ConfirmAsync(window, "Terminate");
        await window.ShowsAsync("#timeline-rows", "Abandoned");
    }

    [BrowserFact]
    public async Task The_overview_needs_two_requests_and_retries_a_filtered_set()
    {
        foreach (var (id, customer) in new[] { ("a", Markup), ("b", Markup), ("c", "other") })
        {
            var run = _client.Workflow<RefundWorkflow>(id);
            await run.StartAsync(new Refund(customer));
            await UntilAsync(() => run.GetInfoAsync(), info => info.Status == WorkflowStatus.Failed);
        }

        await using var window = await SignInAsync(AccessRole.Writer, "workflows?name=refund");
        await window.ShowsAsync("#workflow-counts a[href$='refund&status=Failed']", "3");
        await window.ShowsAsync("#instances h2", "All instances");
        const string requests = "() => performance.getEntriesByType('resource').filter(({ name }) => /v1.(workflows|kinds)/.test(name)).length";
        await window.Page.WaitForFunctionAsync($"({requests})() >= 2");
        Assert.Equal(2, await window.Page.EvaluateAsync<int>(requests));
        Assert.Equal(0, await window.Page.Locator("#batch-actions button").CountAsync());

        await window.SubmitAsync("#filter-instances", Markup);
        await window.Page.ClickAsync("#batch-actions :text-is('Retry all matching')");
        await window.ShowsAsync("dialog", "Retry 2 instances of refund: a and b?");
        await window.Page.ClickAsync("dialog[open] button");
        await window.ShowsAsync("#batch-report", "succeeded for 2 instances, and failed for 0");
        await window.ExamineAsync("workflows-batch");

        await window.SubmitAsync("#find-instance", "c");
        await window.ShowsAsync(Status, "Failed");
        await ConfirmAsync(window, "Retry");
        await window.ShowsAsync(Status, "Completed");
        await ExpandAsync(window, "pay");
        await window.ShowsAsync("#timeline [open]", "No reply.");
        await window.ExamineAsync("workflow-retried");
    }

    static Task ExpandAsync(BrowserWindow window, string name) => window.Page.ClickAsync($"#timeline .name:text-is('{name}')");

    /// <summary>Opens the dialog of an action, fills its fields, and confirms it. Null keeps a field's suggested value.</summary>
    static async Task ConfirmAsync(BrowserWindow window, string action, params string?[] values)
    {
        await window.Page.ClickAsync($"main button:visible:text-is('{action}')");
        foreach (var (index, value) in values.Index())
        {
            if (value is not null) await window.Page.Locator("dialog[open] label > *").Nth(index).FillAsync(value);
        }

        await window.Page.ClickAsync("dialog[open] button");
    }

    async Task<BrowserWindow> SignInAsync(AccessRole role, string view)
    {
        var window = await browser.OpenAsync(new Uri(_node.Dashboard, $"#/{view}"));
        await window.ShowsAsync("#live", "Signed out");
        await window.SubmitAsync("#sign-in", await _client.Access.CreateAsync($"user{(int)role}", role));
        return window;
    }

    /// <summary>Adds 200 entries for each batch.</summary>
    [Workflow("batches")]
    sealed class Batches : Workflow<int, int>
    {
        public override async Task<int> RunAsync(WorkflowContext flow, int input)
        {
            for (var batch = 0; batch < input; batch++)
                await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => flow.Step("item", _ => Task.CompletedTask)));
            return input;
        }
    }
}
