using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Dashboard.Tests;

/// <summary>
/// Tests dashboard sign-in through a real OpenID Connect issuer, which <c>.ci/checks/sign-in</c> starts and which redirects back to port 14081.
/// </summary>
public sealed class IssuerTests(LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    const string Http = "127.0.0.1:14081";

    [LongFact("ISSUER")]
    public async Task An_OpenID_user_gets_the_rights_of_the_claim_and_appears_in_the_audit_log()
    {
        await using var node = await ServedDashboard.StartAsync(Http, o =>
            (o.Issuer, o.IssuerClient, o.IssuerScope, o.IssuerRoles) =
                (Environment.GetEnvironmentVariable("ISSUER"), "dashboard", "openid", "sre=operator,staff=reader"));
        await using var window = await browser.OpenAsync(node.Dashboard);
        var page = window.Page;
        await SignInAsync(window, "ann");
        await window.ShowsAsync("#live", "Live");
        await window.ShowsAsync("#operator", "Operator ann of localhost");
        Assert.Equal("", await page.EvaluateAsync<string>("document.cookie"));
        Assert.Equal(200, await AskAsync("/v1/tokens/shop?role=writer", "PUT"));
        var audit = await page.EvaluateAsync<string>("fetch('/v1/audit').then(response => response.text())");
        Assert.Contains("\"by\": \"ann of localhost\"", audit.Replace("\":\"", "\": \"", StringComparison.Ordinal), StringComparison.Ordinal);

        await SignOutAsync("ben");
        await window.ShowsAsync("#live", "Live");
        Assert.Equal((200, 403), (await AskAsync("/v1/members", "GET"), await AskAsync("/v1/kv/a", "PUT")));

        await SignOutAsync("eve");
        await window.ShowsAsync("#sign-in-said", "'eve of localhost' has no permissions");

        Task<int> AskAsync(string path, string method) =>
            page.EvaluateAsync<int>($"fetch('{path}', {{ method: '{method}' }}).then(response => response.status)");

        // The issuer remembers the signed-in user until its cookies are cleared.
        async Task SignOutAsync(string next)
        {
            await page.ClickAsync("#sign-out");
            await window.ShowsAsync("#live", "Signed out");
            await page.Context.ClearCookiesAsync(new() { Domain = "localhost" });
            await SignInAsync(window, next);
        }
    }

    static async Task SignInAsync(BrowserWindow window, string name)
    {
        await window.ShowsAsync("#sign-in-issuer", "Sign in at localhost");
        await window.Page.ClickAsync("#sign-in-issuer");
        await window.Page.FillAsync("input[name=name]", name);
        await window.Page.ClickAsync("button");
    }
}
