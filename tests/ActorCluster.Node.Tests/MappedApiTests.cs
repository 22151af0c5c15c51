using System.Net;
using System.Security.Claims;
using System.Text.Json;
using System.Text.RegularExpressions;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Node.Tests;

/// <summary>An ASP.NET Core application that hosts a node and serves its API on the application's port.</summary>
[Collection(ApplicationCollection.Name)]
public sealed class MappedApiTests(MappedApiTests.Application application)
{
    static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);

    readonly HttpClient _http = application.Http;

    [Fact]
    public async Task The_API_is_served_alongside_the_pages_of_the_application()
    {
        Assert.Equal("the application's own page", await _http.GetStringAsync("/"));
        Assert.Contains("\"n1\"", await _http.GetStringAsync("/v1/members"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await _http.GetAsync("/health/live")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await _http.PutAsync("/v1/kv/a%2Fb%20c", new StringContent("v"))).StatusCode);
        Assert.Equal("v", await _http.GetStringAsync("/v1/kv/a/b%20c"));
    }

    [Theory]
    [InlineData("/mounted")]
    [InlineData("/cluster")]
    [InlineData("/mounted/cluster")]
    public async Task The_API_is_served_under_the_path_base_and_route_groups_of_the_application(string prefix)
    {
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Put, prefix + "/v1/kv/under%2F" + prefix, "ada")).StatusCode);
        Assert.Equal("value", await _http.GetStringAsync("/v1/kv/under/" + prefix));
        Assert.Equal("text/html", (await SendAsync(HttpMethod.Get, prefix + "/dashboard", "ada")).Content.Headers.ContentType?.MediaType);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Get, prefix + "/dashboard/app.js", "ada")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Get, prefix + "/health", "ada")).StatusCode);
        Assert.Contains(
            $"\"{_http.BaseAddress!.ToString().TrimEnd('/')}{prefix}\"",
            await (await SendAsync(HttpMethod.Get, prefix + "/openapi/v1.json", "ada")).Content.ReadAsStringAsync(),
            StringComparison.Ordinal);
        Assert.Contains(
            "swagger-ui",
            await (await SendAsync(HttpMethod.Get, prefix + "/docs/index.html", "ada")).Content.ReadAsStringAsync(),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/shop", "")]
    [InlineData("/v1/kv", "")]
    [InlineData("/cluster", "/cluster")]
    [InlineData("/eu/shop", "/mounted/guarded")]
    public async Task The_API_is_served_behind_a_proxy_that_removes_a_prefix(string removed, string kept)
    {
        using var proxy = new HttpClient { DefaultRequestHeaders = { { "X-Forwarded-Prefix", removed }, { "X-User", "ada" } } };
        var origin = _http.BaseAddress!.GetLeftPart(UriPartial.Authority);
        var verbatim = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        foreach (var key in new[] { "v1/kv/proxied", "p%2Fq//r/", "p/q/../r/.", "p//%2e%2E/r" })
        {
            using var put = await proxy.PutAsync(new Uri($"{origin}{kept}/v1/kv/{key}", verbatim), new StringContent(removed));
            Assert.Equal(HttpStatusCode.OK, put.StatusCode);
            Assert.Equal(removed, await _http.GetStringAsync(new Uri($"{origin}/v1/kv/{key}", verbatim)));
        }

        Assert.Contains($"\"{origin}{removed}{kept}\"", await proxy.GetStringAsync($"{origin}{kept}/openapi/v1.json"), StringComparison.Ordinal);
        proxy.DefaultRequestHeaders.Remove("X-User");
        Assert.Equal(HttpStatusCode.Unauthorized, (await proxy.GetAsync($"{origin}/guarded/v1/kv/proxied")).StatusCode);
    }

    [Fact]
    public async Task The_application_controls_authorization()
    {
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(HttpMethod.Put, "/cluster/v1/kv/secret", null)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync("/v1/kv/secret")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(HttpMethod.Put, "/cluster/v1/kv/secret", "ada")).StatusCode);
    }

    [Fact]
    public async Task The_node_is_one_of_the_applications_health_checks() =>
        Assert.Equal((HttpStatusCode.OK, "Healthy"), ((await _http.GetAsync("/ready")).StatusCode, await _http.GetStringAsync("/ready")));

    /// <summary>A route that is missing in ApiDescription fails here.</summary>
    [Fact]
    public async Task Every_route_is_described_with_all_its_methods()
    {
        using var description = JsonDocument.Parse(await _http.GetStringAsync("/openapi/v1.json"));
        Assert.Equal(_http.BaseAddress!.ToString().TrimEnd('/'), description.RootElement.GetProperty("servers")[0].GetProperty("url").GetString());
        var described = description.RootElement.GetProperty("paths").EnumerateObject()
            .ToDictionary(
                p => p.Name,
                p => p.Value.EnumerateObject().Select(o => o.Name.ToUpperInvariant()).Order(StringComparer.Ordinal).ToArray(),
                StringComparer.Ordinal);
        foreach (var (path, methods) in described)
        {
            var answer = await SendAsync(HttpMethod.Options, Regex.Replace(path, "{[a-z]+}", "x"), null);
            Assert.True(answer.StatusCode == HttpStatusCode.NoContent, path);
            Assert.Equal(answer.Content.Headers.Allow.Except(["HEAD", "OPTIONS"]).Order(StringComparer.Ordinal), methods);
        }

        var documented =
            Regex.Matches(
                File.ReadAllText(Path.Combine(SourceTree.Root, "docs", "reference", "http-api.md")),
                "`(GET|PUT|POST|PATCH|DELETE) (/[^`? ]*)")
            .Select(m => (Method: m.Groups[1].Value, Path: m.Groups[2].Value.TrimEnd('/')));
        Assert.All(documented, route => Assert.Contains(route.Method, described.GetValueOrDefault(route.Path, [])));
    }

    [Fact]
    public async Task An_unmapped_API_is_served_on_a_dedicated_port()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var options = ClusterBuilder.LoneOptions();
        builder.Services.AddActorCluster(options.CopyTo);
        await using var app = builder.Build();
        await app.StartAsync();
        await app.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(Soon);

        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("/v1/members")).StatusCode);
        using var own = new HttpClient
        {
            BaseAddress = app.Services.GetServices<Microsoft.Extensions.Hosting.IHostedService>().OfType<Hosting.HttpService>().Single().Address,
        };
        Assert.Contains("\"n1\"", await own.GetStringAsync("/v1/members"), StringComparison.Ordinal);
    }

    Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, string? user)
    {
        var request = new HttpRequestMessage(method, path);
        if (method == HttpMethod.Put) request.Content = new StringContent("value");
        if (user is not null) request.Headers.Add("X-User", user);
        return _http.SendAsync(request);
    }

    /// <summary>Serves the API at the root, which only Development allows, and under /cluster for signed-in users.</summary>
    public sealed class Application : IAsyncLifetime
    {
        readonly WebApplication _app;

        public Application()
        {
            var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
            builder.WebHost.ConfigureKestrel(kestrel =>
            {
                kestrel.Listen(IPAddress.Loopback, 0);
                kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2);
            });
            var options = ClusterBuilder.LoneOptions();
            ClusterPort = GrpcChannel.ForAddress("http://" + options.Listen);
            options.LegacyTableApi = "127.0.0.1:0";
            builder.Services.AddActorCluster(options.CopyTo);
            builder.Services.AddHealthChecks().AddActorCluster();
            builder.Services.AddGrpc();
            builder.Services.AddAuthentication("token").AddBearerToken("token");
            builder.Services.AddAuthorization();
            _app = builder.Build();
            _app.UseForwardedHeaders(new ForwardedHeadersOptions { ForwardedHeaders = ForwardedHeaders.XForwardedPrefix });
            _app.UsePathBase("/mounted");
            _app.UseRouting();
            _app.UseAuthentication();
            _app.Use((http, next) =>
            {
                if (http.Request.Headers["X-User"] is [{ } user])
                    http.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, user)], "test"));
                return next(http);
            });
            _app.UseAuthorization();
            _app.Use((http, next) =>
            {
                // This overrides the method too late: the endpoint has been selected and authorized.
                if (http.Request.Headers["X-Late-Method"] is [{ } method]) http.Request.Method = method;
                return next(http);
            });
            _app.MapGet("/", () => "the application's own page");
            _app.MapHealthChecks("/ready");
            _app.MapActorCluster();
            _app.MapActorClusterGrpc();
            _app.MapGroup("/cluster").MapActorCluster().RequireAuthorization();
            _app.MapGroup("/guarded").MapActorCluster(api =>
            {
                api.Route("DeleteTable").RequireAuthorization(policy => policy.RequireUserName("ada"));
                api.Route("GetKey").RequireAuthorization().WithName("ReadGuardedKey");
                api.Route("GetMetrics").RequireAuthorization();
                api.Route("GetReadiness").RequireAuthorization();
            });
            _app.MapGroup("/private").MapActorCluster(api => api.Route("GetLiveness").AllowAnonymous()).RequireAuthorization();
        }

        public ClusterNode Node => _app.Services.GetRequiredService<ClusterNode>();

        public HttpClient Http { get; } = new();

        public HttpClient LegacyTableApi { get; } = new();

        /// <summary>Connects to the node itself.</summary>
        public GrpcChannel ClusterPort { get; }

        /// <summary>Connects to the application's gRPC port.</summary>
        public GrpcChannel Grpc { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            await _app.StartAsync();
            await _app.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(Soon);
            Http.BaseAddress = new Uri(_app.Urls.First());
            Grpc = GrpcChannel.ForAddress(_app.Urls.Last());
            LegacyTableApi.BaseAddress = _app.Services.GetServices<Microsoft.Extensions.Hosting.IHostedService>().OfType<Hosting.LegacyService>()
                .Single().Addresses.Single();
        }

        public async Task DisposeAsync()
        {
            Http.Dispose();
            LegacyTableApi.Dispose();
            ClusterPort.Dispose();
            Grpc.Dispose();
            await _app.DisposeAsync();
        }
    }
}

[CollectionDefinition(Name)]
public sealed class ApplicationCollection : ICollectionFixture<MappedApiTests.Application>
{
    public const string Name = "application";
}
