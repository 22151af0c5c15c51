using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Testing.Http;
using ActorCluster.Web;
using ActorCluster.Web.OpenId;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Node.Tests.OpenId;

/// <summary>
/// Runs the settings that docs/guides/security.md gives for Keycloak, Okta and Microsoft Entra ID. The issuer is not the real product: it runs in
/// this process and issues tokens with the claims that each vendor documents.
/// </summary>
public sealed class ProviderTests : IAsyncLifetime
{
    const string Client = "actorcluster";
    const string Operator = "\"role\":\"Operator\"";
    const string PublicUrl = "https://public.example/cluster/";

    static readonly string[] Roles = ["default-roles-shop", "sre"];

    readonly ManualTime _time = new();
    readonly HttpClient _http = new(new HttpClientHandler { UseCookies = false, AllowAutoRedirect = false });
    readonly string _secret = Path.GetTempFileName();
    LocalIssuer _issuer = null!;
    OpenIdIssuer _known = null!;
    AccessGuard _guard = null!;
    HttpServer _server = null!;

    public Task InitializeAsync()
    {
        _time.Advance(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000) - DateTimeOffset.MinValue);
        return File.WriteAllTextAsync(_secret, "s3cr+t\n");
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
        _guard.Dispose();
        _known.Dispose();
        await _issuer.DisposeAsync();
        File.Delete(_secret);
    }

    [Fact]
    public async Task Keycloak_has_roles_only_in_the_access_token_whose_audience_is_account()
    {
        await StartAsync("/realms/shop", new() { IssuerRoleClaim = "realm_access.roles", IssuerNameClaim = "preferred_username" });
        var access = AccessToken(Client, "Bearer");

        var cookie = await SignInAsync(new { aud = Client, azp = Client, typ = "ID", preferred_username = "ann" }, access);

        await SessionAsync(cookie).ReturnsAsync(200, $"\"ann of 127.0.0.1\",{Operator}");
        await BearerAsync(access).ReturnsAsync(200, Operator);
        await BearerAsync(AccessToken("another-client", "Bearer")).ReturnsAsync(401, "its audience is not actorcluster");
        await BearerAsync(AccessToken(Client, "Refresh")).ReturnsAsync(401);

        string AccessToken(string azp, string typ) =>
            Sign(new { aud = "account", azp, typ, preferred_username = "ann", realm_access = new { roles = Roles } });
    }

    [Fact]
    public async Task Okta_gets_the_client_id_only_in_the_Basic_header()
    {
        await StartAsync("/oauth2/default", new() { IssuerClientSecret = _secret, IssuerAudience = "api://default", IssuerRoleClaim = "groups" });
        var access = Sign(new { ver = 1, aud = "api://default", cid = Client, uid = "00u1", sub = "ann@example.com", groups = Roles });

        await SessionAsync(await SignInAsync(new { ver = 1, aud = Client, sub = "00u1", groups = Roles }, "opaque")).ReturnsAsync(200, Operator);
        await SessionAsync(await SignInAsync(new { ver = 1, aud = Client, sub = "00u1" }, access)).ReturnsAsync(200, Operator);
        await BearerAsync(access).ReturnsAsync(200, Operator);
    }

    [Fact]
    public async Task Entra_ID_works_with_version_2_tokens_and_a_version_1_token_is_explained()
    {
        await StartAsync("/tenant/v2.0", new() { IssuerClientSecret = _secret, IssuerNameClaim = "preferred_username" });
        const string version1Issuer = "https://sts.windows.net/tenant/";
        var graphToken = Sign(new { ver = "1.0", iss = version1Issuer, aud = "00000003-0000-0000-c000-000000000000", appid = Client });

        var cookie = await SignInAsync(new { ver = "2.0", aud = Client, preferred_username = "ann@example.com", roles = Roles }, graphToken);

        await SessionAsync(cookie).ReturnsAsync(200, Operator);
        await BearerAsync(Sign(new { ver = "2.0", aud = Client, azp = "a-daemon", roles = Roles })).ReturnsAsync(200, Operator);
        await BearerAsync(Sign(new { ver = "2.0", aud = "another-api", azp = Client, roles = Roles })).ReturnsAsync(401, "its audience is not");
        await BearerAsync(Sign(new { ver = "1.0", iss = version1Issuer, aud = $"api://{Client}", roles = Roles }))
            .ReturnsAsync(401, "requestedAccessTokenVersion");
    }

    [Fact]
    public async Task A_user_signs_in_right_after_the_issuer_rotated_its_key()
    {
        await StartAsync("", new());
        await BearerAsync(Sign(new { aud = Client, roles = Roles })).ReturnsAsync(200);
        _issuer.RotateKey();
        _time.Advance(TimeSpan.FromSeconds(5));

        await SessionAsync(await SignInAsync(new { aud = Client, roles = Roles }, "opaque")).ReturnsAsync(200, Operator);
    }

    [Fact]
    public async Task Sign_in_works_behind_a_proxy_that_terminates_TLS_rewrites_Host_and_strips_a_prefix()
    {
        await StartAsync("", new());

        var cookie = await SignInAsync(new { aud = Client, roles = Roles }, "opaque", PublicUrl);

        Assert.Contains("; secure;", cookie, StringComparison.Ordinal);
        await SessionAsync(cookie).ReturnsAsync(200, Operator);
    }

    async Task StartAsync(string path, ActorClusterOptions options)
    {
        _issuer = await LocalIssuer.StartAsync(path);
        if (options.IssuerClientSecret is not null) _issuer.ExpectedAuthorization = "Basic " + Convert.ToBase64String("actorcluster:s3cr%2Bt"u8);
        (options.Issuer, options.IssuerClient, options.IssuerRoles) = (_issuer.Address, Client, "sre=operator,dev=writer");
        _known = new OpenIdIssuer(IssuerSettingsReader.Of(options)!, _time, NullLogger.Instance);
        _guard = new AccessGuard([], _ => false, _time, _known);
        _guard.Learn(null);
        var (time, logs) = (TimeProvider.System, NullLoggerFactory.Instance);
        var settings = new HttpApiSettings("n1", TimeSpan.FromSeconds(30), Metrics: false, Guard: _guard, Issuer: _known);
        var api = new HttpApi(settings, new InMemoryKv(1), new KnownCluster(), time, logs);
        _server = new HttpServer(api, new HostPort("127.0.0.1", 0), tls: null, MemoryBudget.OfProcess(), time, logs);
        await _server.StartAsync(default);
        _http.BaseAddress = _server.Addresses[0];
    }

    /// <summary>Signs in as the dashboard at <paramref name="url"/> does, and returns the session's Set-Cookie header.</summary>
    async Task<string> SignInAsync(object idClaims, string accessToken, string? url = null)
    {
        url ??= _http.BaseAddress!.ToString();
        using var start = new HttpRequestMessage(HttpMethod.Post, "/v1/session/issuer");
        start.Headers.Add("Origin", new Uri(url).GetLeftPart(UriPartial.Authority));
        start.Headers.Add("X-Dashboard-Url", url);
        using var started = (await _http.SendAsync(start)).EnsureSuccessStatusCode();
        var location = JsonElement.Parse(await started.Content.ReadAsStringAsync()).GetProperty("location").GetString()!;
        var query = QueryHelpers.ParseQuery(new Uri(location).Query);
        Assert.Equal(url + "v1/session/issuer", query["redirect_uri"].ToString());

        var code = _issuer.Give(query["code_challenge"].ToString(), Sign(idClaims, query["nonce"]), accessToken);
        using var finish = new HttpRequestMessage(HttpMethod.Get, $"/v1/session/issuer?code={code}&state={query["state"]}&session_state=1");
        finish.Headers.Add("Cookie", started.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        using var finished = await _http.SendAsync(finish);
        return Assert.Single(finished.Headers.GetValues("Set-Cookie"), cookie => cookie.StartsWith("actorcluster=", StringComparison.Ordinal));
    }

    string Sign(object claims, string? nonce = null) => _issuer.Sign("f47ac10b", _time.GetUtcNow().AddMinutes(5), all =>
    {
        foreach (var claim in JsonSerializer.SerializeToElement(claims).EnumerateObject()) all[claim.Name] = claim.Value;
        if (nonce is not null) all["nonce"] = nonce;
    });

    Task<(int Status, string Body)> SessionAsync(string cookie) => _http.CallAsync("GET /v1/session", null, $"Cookie: {cookie.Split(';')[0]}");

    Task<(int Status, string Body)> BearerAsync(string token) => _http.CallAsync("GET /v1/session", null, $"Authorization: Bearer {token}");
}
