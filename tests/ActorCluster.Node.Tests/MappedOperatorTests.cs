using System.Net;
using System.Security.Claims;
using ActorCluster.Protocol.V1;
using ActorCluster.Testing.Http;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Node.Tests;

/// <summary>In production and without tokens, only a policy that the application names for the mapped routes makes a user an operator.</summary>
public sealed class MappedOperatorTests(MappedOperatorTests.Application application) : IClassFixture<MappedOperatorTests.Application>
{
    const string Customer = "X-User: bob", Operator = "X-User: ada";

    readonly HttpClient _http = application.Http;

    [Theory]
    [InlineData("/open")]
    [InlineData("/bare")]
    [InlineData("/signed-in")]
    [InlineData("/customers")]
    [InlineData("/anonymous")]
    [InlineData("/routes")]
    public async Task No_user_is_an_operator(string prefix)
    {
        foreach (var request in (string[])["PUT /v1/kv/taken", "GET /v1/kinds/counter/export", "GET /v1/tokens", "GET /dashboard", "GET /v1/kv/a"])
        {
            var line = request.Replace(" ", $" {prefix}", StringComparison.Ordinal);
            await _http.CallAsync(line, request.StartsWith('P') ? "value" : null, Customer).ReturnsAsync(403, "a policy for operators");
        }

        await _http.CallAsync("GET /named/v1/kv/taken", null, Operator).ReturnsAsync(404);
    }

    [Theory]
    [InlineData("/named")]
    [InlineData("/inline")]
    [InlineData("/roles")]
    public async Task The_users_of_the_operators_policy_have_access(string prefix)
    {
        await _http.CallAsync($"PUT {prefix}/v1/kv/kept", "value").ReturnsAsync(401);
        await _http.CallAsync($"PUT {prefix}/v1/kv/kept", "value", Customer).ReturnsAsync(403);
        await _http.CallAsync($"PUT {prefix}/v1/kv/kept", "value", Operator).ReturnsAsync(200);
        await _http.CallAsync($"GET {prefix}/health", null, Operator).ReturnsAsync(200, "\"n1\"");
    }

    [Fact]
    public async Task A_single_route_can_be_opened_or_have_its_own_policy()
    {
        await _http.CallAsync("GET /routes/metrics").ReturnsAsync(200);
        await _http.CallAsync("GET /routes/v1/members", null, Operator).ReturnsAsync(200);
        await _http.CallAsync("GET /routes/v1/members", null, Customer).ReturnsAsync(403);
    }

    [Theory]
    [InlineData("/open/health")]
    [InlineData("/open/health/cluster")]
    [InlineData("/bare/health/ready")]
    [InlineData("/anonymous/health/live")]
    public async Task Health_shows_only_its_status(string path)
    {
        var (_, body) = await UntilAsync(() => _http.CallAsync($"GET {path}", null, Customer), response => response.Status == 200);
        Assert.Equal("""{"status":"Healthy"}""", body);
    }

    [Theory]
    [InlineData(false, StatusCode.PermissionDenied)]
    [InlineData(true, StatusCode.OK)]
    public async Task The_gRPC_API_needs_such_a_policy_too(bool hasPolicy, StatusCode status)
    {
        await using var app = await Application.StartAsync(Environments.Production, app => _ = hasPolicy
            ? app.MapActorClusterGrpc().RequireAuthorization("operators")
            : app.MapActorClusterGrpc().RequireAuthorization());
        using var channel = GrpcChannel.ForAddress(app.Urls.Last());
        var call = new Keys.KeysClient(channel).PutAsync(new PutKeyRequest { Key = "a" }, new Metadata { { "x-user", "ada" } });

        var failure = await Record.ExceptionAsync(() => call.ResponseAsync);
        Assert.Equal(status, call.GetStatus().StatusCode);
        if (!hasPolicy) Assert.Contains("MapActorClusterGrpc().RequireAuthorization(\"operators\")", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Development_needs_no_policy()
    {
        await using var app = await Application.StartAsync(Environments.Development, app => app.MapActorCluster());
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };
        await http.CallAsync("PUT /v1/kv/a", "value").ReturnsAsync(200);
    }

    [Theory]
    [InlineData(false, 401)]
    [InlineData(true, 403)]
    public async Task A_token_of_the_cluster_replaces_the_policy(bool isInsecure, int withoutToken)
    {
        var (file, secret) = (Path.GetTempFileName(), new string('s', 40));
        await File.WriteAllTextAsync(file, secret);
        await using var app = await Application.StartAsync(
            Environments.Production, app => app.MapActorCluster(), options => (options.Insecure, options.ClusterSecret) = (isInsecure, file));
        File.Delete(file);
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };
        await http.CallAsync("PUT /v1/kv/a", "value", Customer).ReturnsAsync(withoutToken, "token");
        await http.CallAsync("PUT /v1/kv/a", "value", "Authorization: Bearer actk_unknown").ReturnsAsync(withoutToken, "token");
        await http.CallAsync("PUT /v1/kv/a", "value", $"Authorization: Bearer {secret}").ReturnsAsync(200);
    }

    /// <summary>Ada is an operator, and every user is a customer.</summary>
    public sealed class Application : IAsyncLifetime
    {
        WebApplication _app = null!;

        public HttpClient Http { get; } = new();

        public static async Task<WebApplication> StartAsync(string environment, Action<WebApplication> map, Action<ActorClusterOptions>? set = null)
        {
            var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment });
            builder.WebHost.ConfigureKestrel(kestrel =>
            {
                kestrel.Listen(IPAddress.Loopback, 0);
                kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2);
            });
            var options = ClusterBuilder.LoneOptions();
            set?.Invoke(options);
            builder.Services.AddActorCluster(options.CopyTo);
            builder.Services.AddGrpc();
            builder.Services.AddAuthentication("token").AddBearerToken("token");
            builder.Services.AddAuthorizationBuilder()
                .AddPolicy("operators", policy => policy.RequireUserName("ada"))
                .AddPolicy("customers", policy => policy.RequireClaim(ClaimTypes.Name))
                .AddPolicy("signed-in", policy => policy.RequireAuthenticatedUser());
            var app = builder.Build();
            app.UseAuthentication();
            app.Use((http, next) =>
            {
                if (http.Request.Headers["X-User"] is [{ } user])
                    http.User = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, user), new(ClaimTypes.Role, $"{user}s-role")], "test"));
                return next(http);
            });
            app.UseAuthorization();
            map(app);
            await app.StartAsync();
            await app.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(WaitTimeout);
            return app;
        }

        public async Task InitializeAsync()
        {
            _app = await StartAsync(Environments.Production, Map);
            Http.BaseAddress = new Uri(_app.Urls.First());
        }

        public async Task DisposeAsync()
        {
            Http.Dispose();
            await _app.DisposeAsync();
        }

        static void Map(WebApplication app)
        {
            app.MapGroup("/open").MapActorCluster();
            app.MapGroup("/bare").MapActorCluster().RequireAuthorization();
            app.MapGroup("/signed-in").MapActorCluster().RequireAuthorization("signed-in");
            app.MapGroup("/customers").RequireAuthorization("customers").MapActorCluster();
            app.MapGroup("/anonymous").AllowAnonymous().MapActorCluster().RequireAuthorization("operators");
            app.MapGroup("/named").MapActorCluster().RequireAuthorization("operators");
            app.MapGroup("/inline").MapActorCluster().RequireAuthorization(policy => policy.RequireUserName("ada"));
            app.MapGroup("/roles").MapActorCluster().RequireAuthorization(new AuthorizeAttribute { Roles = "adas-role" });
            app.MapGroup("/routes").MapActorCluster(api =>
            {
                api.Route("GetMetrics").AllowAnonymous();
                api.Route("GetMembers").RequireAuthorization("operators");
                api.Route("GetKey").RequireAuthorization();
            });
        }
    }
}
