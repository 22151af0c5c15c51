using System.Net;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Tests the dashboard's view of real dead letters in a real browser. With <c>SCREENSHOTS=FOLDER</c>, saves screenshots there.</summary>
public sealed class DashboardDeadLetterTests(LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    const string Markup = "<img src=x onerror=alert(1)>";

    readonly TaskCompletionSource<string> _delivered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile bool _isRepaired;

    [BrowserFact]
    public async Task An_operator_inspects_retries_and_discards_letters_and_a_reader_sees_only_counts()
    {
        await using var node = await StartAsync(tokens: true);
        await using var client = await node.ConnectAsync();
        await SendAsync(client, Markup, "bob");
        var (reader, me) = (await client.Access.CreateAsync("reader", AccessRole.Reader), await client.Access.CreateAsync("me", AccessRole.Operator));

        await using var limited = await SignInAsync(node, reader);
        await limited.ShowsAsync("#letters-summary", "2 dead letters");
        await limited.ShowsAsync("#letters-said", "not an operator");
        Assert.Equal(0, await limited.Page.Locator("#letter-rows tbody tr").CountAsync());

        await using var window = await SignInAsync(node, me);
        var page = window.Page;
        await window.ShowsAsync("#problems", "dead letters");
        await window.ShowsAsync("#delayed-rows", "Waiting for a deployment");
        var row = page.Locator("#letter-rows tbody tr", new() { HasText = Markup });
        await row.Locator(".pick").ClickAsync();
        foreach (var text in new[] { $"Cannot send to {Markup}", "MailGrain", "---> System.IO.IOException" })
            await window.ShowsAsync("#letter", text);
        await window.ShowsAsync("#letter pre", Markup);
        await window.ExamineAsync("dead-letters");
        await page.ClickAsync("#letter h2 a");
        await page.ClickAsync("#grain [aria-label='Dead letters'] a");

        _isRepaired = true;
        await row.GetByText("Retry", new() { Exact = true }).ClickAsync();
        await window.ShowsAsync("dialog", "earlier effects may repeat");
        await page.ClickAsync("dialog button");
        Assert.Equal(Markup, await _delivered.Task.WaitAsync(ProcessCluster.Patience));
        await window.ShowsAsync("#letters-summary", "1 dead letter ");
        await page.Locator("#letter-rows tbody tr", new() { HasText = "bob" }).GetByText("Discard", new() { Exact = true }).ClickAsync();
        await page.ClickAsync("dialog button");
        await window.ShowsAsync("#letters-said", "no dead letters");
    }

    [BrowserFact]
    public async Task Without_tokens_the_dashboard_changes_letters_and_a_page_of_another_origin_does_not()
    {
        await using var node = await StartAsync(tokens: false);
        await using var client = await node.ConnectAsync();
        await SendAsync(client, "ann");
        var id = Assert.Single((await client.DeadLetters.ListAsync()).Letters).Id;

        using var other = new HttpClient { BaseAddress = node.Dashboard, DefaultRequestHeaders = { { "Origin", "http://other.invalid" } } };
        using var rejected = await other.PostAsync($"v1/dead-letters/{id}/retry", null);
        Assert.Equal(HttpStatusCode.Forbidden, rejected.StatusCode);

        await using var window = await browser.OpenAsync(new Uri(node.Dashboard, "#/dead-letters"));
        // The summary and the cluster's state arrive separately from the list, and can move a button during a click.
        await window.ShowsAsync("#live", "Live");
        await window.ShowsAsync("#letters-summary", "1 dead letter");
        await window.Page.GetByText("Discard", new() { Exact = true }).ClickAsync();
        await window.Page.ClickAsync("dialog button");
        await window.ShowsAsync("#letters-summary", "0 dead letters");
        window.HasNoComplaints();
    }

    /// <summary>Creates one dead letter for each recipient, and messages that wait for a deployment.</summary>
    static async Task SendAsync(ActorClusterClient client, params string[] recipients)
    {
        foreach (var recipient in recipients) await client.Grains.CallAsync<Empty>("mail", recipient, new Empty());
        using var timeout = new CancellationTokenSource(ProcessCluster.Patience);
        while (await client.DeadLetters.GetSummaryAsync() is var summary
            && (summary.DeadLetters < (ulong)recipients.Length || summary.Delayed.Count == 0))
            await Task.Delay(25, timeout.Token);
    }

    async Task<BrowserWindow> SignInAsync(ServedDashboard node, string token)
    {
        var window = await browser.OpenAsync(new Uri(node.Dashboard, "#/dead-letters"));
        await window.ShowsAsync("#live", "Signed out");
        await window.SubmitAsync("#sign-in", token);
        return window;
    }

    Task<ServedDashboard> StartAsync(bool tokens) => ServedDashboard.StartAsync(
        more: node => (node.Tokens, node.DeadLetterAfter) = (tokens, TimeSpan.FromMilliseconds(50)),
        kinds: kinds => kinds.Add("mail", () => new MailGrain(this)));

    sealed class MailGrain : ReplicatedGrain<CounterState>
    {
        public MailGrain(DashboardDeadLetterTests test)
        {
            On<Empty>(_ =>
            {
                Send("mail", Identity, new StringValue { Value = Identity });
                Send("invoice", Identity, new Empty());
            });
            On<StringValue>(mail =>
            {
                if (!test._isRepaired) throw new InvalidOperationException($"Cannot send to {mail.Value}", new IOException("The server is down."));
                test._delivered.TrySetResult(mail.Value);
            });
        }
    }
}
