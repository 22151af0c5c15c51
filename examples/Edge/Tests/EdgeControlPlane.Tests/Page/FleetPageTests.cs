using System.Net;
using ActorCluster.Processes.Tests.Fixture;

namespace EdgeControlPlane.Tests;

[Collection(nameof(ControlPlane))]
public sealed class FleetPageTests(ControlPlane plane, LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    const string Hostile = "<img src=x onerror=alert(1)>";

    [Fact]
    public async Task The_fleet_is_streamed_to_authorized_viewers()
    {
        using var refused = await plane.Http.GetAsync("/fleet/stream");
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        using var page = await plane.Http.GetAsync("/");
        Assert.Contains("default-src 'self'", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task The_page_requires_a_key_shows_the_fleet_live_and_keeps_user_content_as_text()
    {
        await RegisterAsync(Hostile);
        await using var window = await browser.OpenAsync(plane.Http.BaseAddress!);
        var page = window.Page;
        await page.FillAsync("#key", ControlPlane.OperatorKey);
        await page.ClickAsync("#sign-in button");
        await window.ShowsAsync("#regions", Hostile);
        await window.ShowsAsync("#control", "Up");
        await window.ShowsAsync("#live", "Live, served by n1");
        await RegisterAsync("a later one");
        await window.ShowsAsync("#regions", "a later one");
        Assert.Equal(0, await page.Locator("img").CountAsync());
    }

    Task<RegisteredNode> RegisterAsync(string name) =>
        plane.SendAsync<RegisteredNode>(HttpMethod.Post, "/api/v1/nodes/register", new RegisterNode(name, "page"), expected: HttpStatusCode.Created);
}
