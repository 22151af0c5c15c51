using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Tests the dashboard's view of keyed topics in a real browser.</summary>
public sealed class DashboardTopicTests(LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    [BrowserFact]
    public async Task An_operator_skips_a_parked_event_and_rewinds_and_a_writer_cannot()
    {
        await using var node = await ServedDashboard.StartAsync(
            more: options => options.DeadLetterAfter = TimeSpan.FromMilliseconds(50), kinds: kinds => kinds.Add<PickyGrain>(PickyGrain.KindName));
        await using var first = await node.ConnectAsync();
        var me = await first.Access.CreateAsync("me", AccessRole.Operator);
        await using var client = await ActorClusterClient.ConnectAsync(
            [node.Address], new() { RequestTimeout = ProcessCluster.Patience, Token = me });
        await PickyGrain.ParkAsync(client);

        await using var limited = await SignInAsync(node, await client.Access.CreateAsync("writer", AccessRole.Writer));
        await limited.ShowsAsync("#topics-said", "not an operator");

        await using var window = await SignInAsync(node, me);
        await window.ShowsAsync("#problems", "parked keys");
        await window.ShowsAsync("#topic", "The amount is negative.");
        await window.ExamineAsync("topics");
        await window.Page.Locator("#topic").GetByText("Retry", new() { Exact = true }).ClickAsync();
        await window.ShowsAsync("dialog", "earlier effects may repeat");
        await window.Page.ClickAsync("dialog button.quiet");
        await window.Page.WaitForFunctionAsync("() => !document.querySelector('dialog')");
        await ConfirmAsync(window, "Skip");
        await UntilAsync(async () => (await client.Grains.CallAsync<CounterValue>("picky", "ann", new CounterGet())).Value == 5);
        await ConfirmAsync(window, "Rewind");
        await PickyGrain.UntilParkedAsync(client);
        await new TopicOperations(client).RetryAsync("amounts", "picky", "ann");
        await UntilAsync(
            async () => (await client.Access.AuditAsync()).Where(entry => entry.By == "me").Select(entry => entry.What.Split(' ')[0]).ToList(),
            verbs => verbs is [.., "skip", "rewind", "retry"] or [.., "skip", "retry", "rewind"]);
    }

    static async Task ConfirmAsync(BrowserWindow window, string action)
    {
        await window.Page.Locator("#topic").GetByText(action, new() { Exact = true }).ClickAsync();
        await window.Page.ClickAsync("dialog button");
    }

    async Task<BrowserWindow> SignInAsync(ServedDashboard node, string token)
    {
        var window = await browser.OpenAsync(new Uri(node.Dashboard, "#/topics"));
        await window.ShowsAsync("#live", "Signed out");
        await window.SubmitAsync("#sign-in", token);
        return window;
    }
}
