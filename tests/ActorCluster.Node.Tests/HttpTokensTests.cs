using System.Net;
using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Web;
using ActorCluster.Web.Access;
using ActorCluster.Web.Admin;
using Google.Protobuf;

namespace ActorCluster.Node.Tests;

/// <summary>Tests the HTTP API with tokens required: restrictions, browser sign-in and token management.</summary>
public sealed class HttpTokensTests : IAsyncLifetime
{
    readonly AccessGuard _guard = new([], _ => false, TimeProvider.System);
    readonly OwnTokens _tokens;
    readonly HttpServer _server;
    readonly HttpClient _http = new(new HttpClientHandler { UseCookies = false });

    public HttpTokensTests()
    {
        _tokens = new OwnTokens(_guard);
        _server = ServedApi.Of(new InMemoryKv(1), _tokens, guard: _guard);
    }

    public async Task InitializeAsync()
    {
        await _server.StartAsync(default);
        _http.BaseAddress = _server.Addresses[0];
        await _tokens.AskAsync(new AccessRequest
        {
            Command = new AccessCommand
            {
                Create = new CreateToken { Token = new Token { Name = "root", Hash = HashOf("root"), Role = AccessRole.Operator } },
            }
        }, "", "", default);
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
        _guard.Dispose();
    }

    [Fact]
    public async Task An_application_token_writes_but_does_not_operate()
    {
        var token = (await SendAsync(HttpMethod.Put, "/v1/tokens/shop?role=application&kinds=cart", "root")).Answer.GetProperty("token").GetString();
        var tokens = (await SendAsync(HttpMethod.Get, "/v1/tokens", "root")).Answer.GetProperty("tokens").EnumerateArray();
        Assert.Equal(["Operator", "Application"], tokens.Select(listed => listed.GetProperty("role").GetString()));
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Put, "/v1/kv/a", token)).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(HttpMethod.Get, "/v1/tokens", token)).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync(HttpMethod.Put, "/v1/tokens/other?role=application&rate=1/s", "root")).Status);
    }

    [Fact]
    public async Task Tokens_are_created_listed_rotated_and_revoked_and_secrets_are_shown_once()
    {
        var (status, made) = await SendAsync(HttpMethod.Put, "/v1/tokens/shop?role=writer&keys=orders/&keys=carts/&rate=100/s&expires=720h", "root");
        Assert.Equal(HttpStatusCode.OK, status);
        var first = made.GetProperty("token").GetString()!;
        Assert.Equal(HttpStatusCode.Conflict, (await SendAsync(HttpMethod.Put, "/v1/tokens/shop?role=writer", "root")).Status);
        foreach (var wrong in new[]
        {
            "role=king", "role=1", "role=%2B1", "role=reader,writer", "role=reader&role=writer", "role=writer&rate=often", "role=writer&expires=soon",
        })
            Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync(HttpMethod.Put, "/v1/tokens/other?" + wrong, "root")).Status);

        var shown = (await SendAsync(HttpMethod.Get, "/v1/tokens", "root")).Answer;
        var shop = shown.GetProperty("tokens").EnumerateArray().Single(token => token.GetProperty("name").GetString() == "shop");
        Assert.Equal(
            ("Writer", 2, "100/s"),
            (shop.GetProperty("role").GetString(), shop.GetProperty("keys").GetArrayLength(), shop.GetProperty("rate").GetString()));
        Assert.DoesNotContain("hash", shown.ToString(), StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain(first, shown.ToString(), StringComparison.Ordinal);

        var second = (await SendAsync(HttpMethod.Post, "/v1/tokens/shop", "root")).Answer.GetProperty("token").GetString()!;
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(HttpMethod.Get, "/v1/session", first)).Status);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Get, "/v1/session", second)).Status);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Delete, "/v1/tokens/shop", "root")).Status);
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(HttpMethod.Get, "/v1/session", second)).Status);
        Assert.Equal(
            [
                "create token root (Operator)",
                "create token shop (Writer, keys orders/*, keys carts/*)",
                "create token shop (Writer)",
                "rotate token shop",
                "revoke token shop",
            ],
            (await SendAsync(HttpMethod.Get, "/v1/audit", "root")).Answer.GetProperty("audit").EnumerateArray().Select(
                deed => deed.GetProperty("what").GetString()));
    }

    [Fact]
    public async Task Token_restrictions_apply_to_keys_lists_watches_and_tables()
    {
        var shop = (await SendAsync(HttpMethod.Put, "/v1/tokens/shop?role=writer&keys=orders/&tables=music", "root")).Answer.GetProperty("token")
            .GetString()!;
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Put, "/v1/kv/orders%2F1"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "/v1/kv/orders/1"));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(HttpMethod.Get, "/v1/kv/orders/2"));
        // The rejection is the same whether or not the key exists.
        await SendAsync(HttpMethod.Put, "/v1/kv/secret", "root");
        var (there, notThere) = (await SendAsync(HttpMethod.Get, "/v1/kv/secret", shop), await SendAsync(HttpMethod.Get, "/v1/kv/none", shop));
        foreach (var (status, refusal) in new[] { there, notThere })
            Assert.Equal(
                (HttpStatusCode.Forbidden, "'shop' may not read keys here: it is limited to keys orders/*, table music"),
                (status, refusal.GetProperty("message").GetString()));
        foreach (var path in new[]
        {
            "/v1/kv/?prefix=", "/v1/kv/?prefix=order", "/v1/kv/?limit=5", "/v1/kv/?watch",
            "/v1/kv/a?watch", "/v1/tables", "/v1/tables/films", "/v1/tables/films/items",
        })
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, path));
        // These are authorized, but this node supports neither lists nor tables.
        foreach (var path in new[] { "/v1/kv/?prefix=orders/2", "/v1/tables/music", "/v1/tables/music/items" })
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(HttpMethod.Get, path));

        async Task<HttpStatusCode> StatusAsync(HttpMethod method, string path) => (await SendAsync(method, path, shop)).Status;
    }

    [Fact]
    public async Task A_page_signs_in_by_a_cookie_that_no_script_reads_and_no_other_site_uses()
    {
        using var signIn = new HttpRequestMessage(HttpMethod.Post, "/v1/session") { Headers = { { "Authorization", "Bearer root" } } };
        using var signedIn = await _http.SendAsync(signIn);
        var cookie = Assert.Single(signedIn.Headers.GetValues("Set-Cookie"));
        Assert.Equal("actorcluster=root; path=/; samesite=strict; httponly", cookie);

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, null));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Put, $"http://{_http.BaseAddress!.Authority}"));
        foreach (var origin in new[] { null, "null", "http://elsewhere.example", $"http://{_http.BaseAddress.Authority}.elsewhere.example" })
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Put, origin));
        Assert.Equal(HttpStatusCode.NoContent, (await SendAsync(HttpMethod.Delete, "/v1/session", null)).Status);

        async Task<HttpStatusCode> StatusAsync(HttpMethod method, string? origin)
        {
            using var request = new HttpRequestMessage(method, "/v1/kv/a") { Headers = { { "Cookie", "other=1; actorcluster=root" } } };
            if (method == HttpMethod.Put) request.Content = new StringContent("v");
            if (origin is not null) request.Headers.Add("Origin", origin);
            using var answer = await _http.SendAsync(request);
            return answer.StatusCode == HttpStatusCode.NotFound ? HttpStatusCode.OK : answer.StatusCode;
        }
    }

    [Theory]
    [InlineData("Origin", "https://public.example")]
    [InlineData("X-Forwarded-Proto", "https, http")]
    [InlineData("Forwarded", "for=192.0.2.1;proto=https;host=public.example")]
    public async Task The_cookie_is_secure_behind_a_proxy_that_terminates_TLS(string header, string value)
    {
        using var signIn = new HttpRequestMessage(HttpMethod.Post, "/v1/session") { Headers = { { "Authorization", "Bearer root" } } };
        signIn.Headers.Add(header, value);
        using var response = await _http.SendAsync(signIn);
        Assert.Contains("; secure;", Assert.Single(response.Headers.GetValues("Set-Cookie")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, "Sec-Fetch-Site: same-origin")]
    [InlineData(200, "X-Dashboard-Url: https://public.example/")]
    [InlineData(403, "X-Dashboard-Url: https://public.example/", "Sec-Fetch-Site: same-site")]
    [InlineData(403, "X-Dashboard-Url: https://public.example.other.example/")]
    [InlineData(403, "Host: public.example", "Sec-Fetch-Site: cross-site")]
    [InlineData(403)]
    public Task Behind_a_proxy_that_rewrites_Host_only_the_dashboard_writes_with_the_cookie(int status, params string[] headers) =>
        _http.CallAsync("PUT /v1/kv/a", "v", ["Cookie: actorcluster=root", "Origin: https://public.example", .. headers]).ReturnsAsync(status);

    [Fact]
    public Task A_bearer_token_is_accepted_from_any_origin_and_under_any_host() =>
        _http.CallAsync("PUT /v1/kv/a", "v", "Authorization: Bearer root", "Origin: https://other.example", "Host: alias.example").ReturnsAsync(200);

    [Fact]
    public async Task A_rate_limited_caller_gets_a_retry_delay()
    {
        var eager = (await SendAsync(HttpMethod.Put, "/v1/tokens/eager?role=reader&rate=1/h", "root")).Answer.GetProperty("token").GetString()!;
        Assert.Equal(HttpStatusCode.NotFound, (await SendAsync(HttpMethod.Get, "/v1/kv/a", eager)).Status);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/kv/a") { Headers = { { "Authorization", $"Bearer {eager}" } } };
        using var answer = await _http.SendAsync(request);
        Assert.Equal(HttpStatusCode.TooManyRequests, answer.StatusCode);
        Assert.InRange(answer.Headers.RetryAfter!.Delta!.Value, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1));
    }

    [Fact]
    public async Task Health_shows_the_text_of_warnings_only_to_a_caller_with_a_token()
    {
        (_tokens.Warnings, _tokens.ClusterWarnings) = (["payroll/ann is slow"], ["n2: payroll/bob is slow"]);
        foreach (var path in (string[])["/health", "/health/ready", "/health/live", "/health/cluster"])
        {
            var full = await SendAsync(HttpMethod.Get, path, "root");
            Assert.Matches("payroll/ann.*payroll/bob", full.Answer.ToString());
            foreach (var token in (string?[])[null, "revoked"])
            {
                var (status, health) = await SendAsync(HttpMethod.Get, path, token);
                Assert.DoesNotContain("payroll", health.ToString(), StringComparison.Ordinal);
                Assert.Contains("2 warning(s)", health.ToString(), StringComparison.Ordinal);
                Assert.Equal((full.Status, full.Answer.GetProperty("status").GetString()), (status, health.GetProperty("status").GetString()));
            }
        }
    }

    static ByteString HashOf(string token) => ByteString.CopyFrom(Credential.Of(token).ToHash());

    async Task<(HttpStatusCode Status, JsonElement Answer)> SendAsync(HttpMethod method, string path, string? token)
    {
        using var request = new HttpRequestMessage(method, path);
        if (method == HttpMethod.Put) request.Content = new StringContent("v");
        if (token is not null) request.Headers.Add("Authorization", $"Bearer {token}");
        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        return (answer.StatusCode, answer.Content.Headers.ContentType?.MediaType?.EndsWith("json", StringComparison.Ordinal) == true
            ? JsonDocument.Parse(text).RootElement
            : default);
    }

    /// <summary>A single-node cluster whose coordinator commits immediately.</summary>
    sealed class OwnTokens(AccessGuard guard) : IAdminQueries, IAccessOperations
    {
        readonly KnownCluster _known = new();
        AccessState _state = new();

        public IAccessOperations Access => this;

        public bool IsStopping => false;

        public IReadOnlyList<string> Warnings { get; set; } = [];

        public IReadOnlyList<string> ClusterWarnings { get; set; } = [];

        public Protocol.Admin.Members Members() => _known.Members();

        public Protocol.Admin.Groups Groups() => _known.Groups();

        public Protocol.Admin.Partitions Partitions() => _known.Partitions();

        public Task<AccessReply> AskAsync(AccessRequest request, string by, string from, CancellationToken ct)
        {
            if (request.Command is null)
                return Task.FromResult(new AccessReply { Tokens = { _state.List.Tokens.Select(Shown) }, Audit = { _state.Audit } });
            request.Command.Origin = new AuditEntry { AtMs = (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), By = by, From = from };
            (_state, var failure) = AccessDecisions.Apply(_state, request.Command);
            guard.Learn(_state.List);
            return Task.FromResult(new AccessReply { Failure = failure });
        }

        static Token Shown(Token token) => new(token) { Hash = ByteString.Empty };
    }
}
