using System.Net;
using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Web;
using ActorCluster.Web.OpenId;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Node.Tests.OpenId;

/// <summary>Tests callers with tokens from an OpenID Connect issuer.</summary>
public sealed class OpenIdTests : IAsyncLifetime
{
    static readonly TimeSpan Lifetime = TimeSpan.FromHours(2);

    readonly ManualTime _time = new();
    readonly HttpClient _http = new(new HttpClientHandler { UseCookies = false, AllowAutoRedirect = false });
    LocalIssuer _issuer = null!;
    OpenIdIssuer _known = null!;
    AccessGuard _guard = null!;
    HttpServer _server = null!;

    DateTimeOffset Later => _time.GetUtcNow() + Lifetime;

    public async Task InitializeAsync()
    {
        _time.Advance(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000) - DateTimeOffset.MinValue);
        _issuer = await LocalIssuer.StartAsync();
        _known = new OpenIdIssuer(SettingsFor(_issuer), _time, NullLogger.Instance);
        _guard = new AccessGuard([], _ => false, _time, _known);
        _guard.Learn(null); // the cluster has no tokens of its own
        var api = new HttpApi(
            new HttpApiSettings("n1", TimeSpan.FromSeconds(30), Guard: _guard, Issuer: _known),
            new InMemoryKv(1),
            new KnownCluster(),
            TimeProvider.System,
            NullLoggerFactory.Instance);
        _server = new HttpServer(
            api, new HostPort("127.0.0.1", 0), tls: null, MemoryBudget.OfProcess(), TimeProvider.System, NullLoggerFactory.Instance);
        await _server.StartAsync(default);
        _http.BaseAddress = _server.Addresses[0];
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
        _guard.Dispose();
        _known.Dispose();
        await _issuer.DisposeAsync();
    }

    [Fact]
    public async Task A_claim_determines_the_permissions_of_a_user()
    {
        Assert.Equal((404, 200, 403), await TryAsync(["dev", "staff"]));
        Assert.Equal((404, 403, 403), await TryAsync("staff"));
        Assert.Equal((403, 403, 403), await TryAsync("shop"));
        Assert.Equal((403, 403, 403), await TryAsync("guest"));

        var shop = Token("shop");
        Assert.Equal(200, await StatusAsync(HttpMethod.Put, "/v1/kv/orders/1", shop));
        var session = await SendAsync(HttpMethod.Get, "/v1/session", shop);
        Assert.Equal(
            ("ann of 127.0.0.1", "Writer"),
            (session.Answer.GetProperty("name").GetString(), session.Answer.GetProperty("role").GetString()));
        var nobody = await SendAsync(HttpMethod.Get, "/v1/session", Token("guest"));
        Assert.Equal(
            "'ann of 127.0.0.1' has no permissions: no value of the claim 'realm.roles' is mapped to a role",
            nobody.Answer.GetProperty("message").GetString());

        string Token(params string[] roles) => _issuer.Sign("ann", Later, claims => claims["realm"] = new { roles });

        async Task<(int Read, int Write, int Operate)> TryAsync(params string[] roles)
        {
            var token = Token(roles);
            return (
                await StatusAsync(HttpMethod.Get, "/v1/kv/none", token),
                await StatusAsync(HttpMethod.Put, "/v1/kv/a", token),
                await StatusAsync(HttpMethod.Get, "/v1/tokens", token));
        }
    }

    [Fact]
    public async Task A_token_with_a_wrong_signature_audience_or_lifetime_is_rejected()
    {
        await RefusedAsync(
            "it has expired or is not valid yet",
            Sign(claims => claims["exp"] = (_time.GetUtcNow() - TimeSpan.FromMinutes(1)).ToUnixTimeSeconds()));
        await RefusedAsync("it has expired or is not valid yet", Sign(claims => claims["nbf"] = Later.ToUnixTimeSeconds()));
        await RefusedAsync("it has expired or is not valid yet", Sign(claims => claims.Remove("exp")));
        await RefusedAsync("its audience is not cluster or dashboard", Sign(claims => claims["aud"] = "another"));
        await RefusedAsync("was not issued by", Sign(claims => claims["iss"] = "https://elsewhere.example"));
        var right = Sign(_ => { });
        Assert.Equal(200, await StatusAsync(HttpMethod.Get, "/v1/session", right));
        var parts = right.Split('.');
        await RefusedAsync("was not signed by", $"{parts[0]}.{Sign(claims => claims["sub"] = "eve").Split('.')[1]}.{parts[2]}");
        await RefusedAsync("was not signed by", $"{WebEncoders.Base64UrlEncode("{\"alg\":\"none\"}"u8)}.{parts[1]}.");
        await RefusedAsync("was not signed by", "eyJ.eyJ.a");
        await RefusedAsync("a token is required", $"eyJ{new string('a', 10_000)}.a.a");

        string Sign(Action<Dictionary<string, object>> change) => _issuer.Sign("ann", Later, claims =>
        {
            claims["realm"] = new { roles = "staff" };
            change(claims);
        });

        async Task RefusedAsync(string why, string token)
        {
            var (status, answer) = await SendAsync(HttpMethod.Get, "/v1/session", token);
            Assert.Equal(401, status);
            Assert.Contains(why, answer.GetProperty("message").GetString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Key_rotation_and_issuer_outages_are_tolerated()
    {
        var old = Staff("ann");
        Assert.Equal(200, await StatusAsync(HttpMethod.Get, "/v1/session", old));
        _issuer.RotateKey();
        var renewed = Staff("bob");
        Assert.Equal(401, await StatusAsync(HttpMethod.Get, "/v1/session", renewed)); // callers cannot cause more frequent key fetches
        Assert.Equal(200, await StatusAsync(HttpMethod.Get, "/v1/session", old));
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(200, await StatusAsync(HttpMethod.Get, "/v1/session", renewed));
        Assert.Equal(401, await StatusAsync(HttpMethod.Get, "/v1/session", old));

        await _issuer.DisposeAsync();
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(200, await StatusAsync(HttpMethod.Get, "/v1/session", renewed));
        using var another = new OpenIdIssuer(_known.Settings, _time, NullLogger.Instance);
        var credential = Credential.Of(renewed);
        await another.PrepareAsync(credential);
        Assert.Equal(ErrorCode.IssuerAway, another.Enter(credential).Failure?.Code);
    }

    [Fact]
    public async Task Streams_end_when_their_token_expires()
    {
        var credential = Credential.Of(Staff("ann"));
        await _known.PrepareAsync(credential);
        var ended = _known.Enter(credential).Caller!.Ended;
        _time.Advance(Lifetime);
        Assert.False(ended.IsCancellationRequested); // allows for clock skew
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.True(ended.IsCancellationRequested);
        Assert.Equal(ErrorCode.UnknownCaller, _known.Enter(credential).Failure?.Code);
    }

    [Fact]
    public async Task The_page_redirects_users_to_the_issuer_and_receives_a_token()
    {
        Assert.Equal(_issuer.Address, (await SendAsync(HttpMethod.Get, "/v1/session/issuer", null)).Answer.GetProperty("issuer").GetString());
        Assert.Equal(HttpStatusCode.Forbidden, (await BeginAsync("http://elsewhere.example")).StatusCode);
        using var begun = await BeginAsync(_http.BaseAddress!.GetLeftPart(UriPartial.Authority));
        var cookie = Assert.Single(begun.Headers.GetValues("Set-Cookie")).Split(';')[0];
        using var way = JsonDocument.Parse(await begun.Content.ReadAsStringAsync());
        var asked = QueryHelpers.ParseQuery(new Uri(way.RootElement.GetProperty("location").GetString()!).Query);
        Assert.Equal(
            ("code", "dashboard", "S256"),
            (asked["response_type"].ToString(), asked["client_id"].ToString(), asked["code_challenge_method"].ToString()));
        var back = asked["redirect_uri"].ToString();

        // For another browser, another sign-in, and this one.
        Assert.Null(await ReturnAsync("other=1", asked["nonce"].ToString()));
        Assert.Null(await ReturnAsync(cookie, "another"));
        var token = await ReturnAsync(cookie, asked["nonce"].ToString());
        using var look = new HttpRequestMessage(HttpMethod.Get, "/v1/session") { Headers = { { "Cookie", token } } };
        using var session = await _http.SendAsync(look);
        Assert.Contains("\"ann of 127.0.0.1\"", await session.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        async Task<HttpResponseMessage> BeginAsync(string origin)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/session/issuer") { Headers = { { "Origin", origin } } };
            return await _http.SendAsync(request);
        }

        async Task<string?> ReturnAsync(string cookie, string nonce)
        {
            var code = _issuer.Give(
                asked["code_challenge"].ToString(),
                _issuer.Sign(
                    "ann", Later, claims => (claims["aud"], claims["nonce"], claims["realm"]) = ("dashboard", nonce, new { roles = "staff" })));
            using var request =
                new HttpRequestMessage(HttpMethod.Get, $"{back}?code={code}&state={asked["state"]}") { Headers = { { "Cookie", cookie } } };
            using var answer = await _http.SendAsync(request);
            var session = answer.Headers.GetValues("Set-Cookie").SingleOrDefault(set => set.StartsWith("actorcluster=", StringComparison.Ordinal));
            Assert.Equal(
                (HttpStatusCode.Redirect, session is null ? "../../dashboard?sign-in=failed" : "../../dashboard"),
                (answer.StatusCode, answer.Headers.Location?.ToString()));
            return session?.Split(';')[0];
        }
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("a=king", false)]
    [InlineData("a=reader,b", false)]
    [InlineData("a=reader color=red", false)]
    [InlineData("a=operator keys=a/", false)]
    [InlineData("https://x/?r=1=reader, b=writer keys=a/ keys=b/ table=t kind=k", true)]
    public void Role_mappings_are_parsed_or_rejected(string text, bool isGood) => Assert.Equal(isGood, ClaimRights.TryRead(text, out _));

    static OpenIdSettings SettingsFor(LocalIssuer issuer)
    {
        Assert.True(ClaimRights.TryRead("sre=operator,dev=writer,staff=reader,shop=writer keys=orders/", out var rights));
        return new(issuer.Address, ["cluster", "dashboard"], "sub", "realm.roles", rights) { Client = new("dashboard", null, "openid") };
    }

    string Staff(string name) => _issuer.Sign(name, Later, claims => claims["realm"] = new { roles = "staff" });

    async Task<int> StatusAsync(HttpMethod method, string path, string token) => (await SendAsync(method, path, token)).Status;

    async Task<(int Status, JsonElement Answer)> SendAsync(HttpMethod method, string path, string? token)
    {
        using var request = new HttpRequestMessage(method, path);
        if (method == HttpMethod.Put) request.Content = new StringContent("v");
        if (token is not null) request.Headers.Add("Authorization", $"Bearer {token}");
        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        return ((int)answer.StatusCode, answer.Content.Headers.ContentType?.MediaType?.EndsWith("json", StringComparison.Ordinal) == true
            ? JsonDocument.Parse(text).RootElement
            : default);
    }
}
