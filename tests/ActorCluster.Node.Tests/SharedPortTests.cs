using System.Net;
using ActorCluster.Testing.Http;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Node.Tests;

/// <summary>The setting Http names the port of the application's web server, as it does under the Helm chart.</summary>
public sealed class SharedPortTests
{
    const string Healthy = """{"status":"Healthy"}""";

    readonly string _address = Ports.TakeAddress();

    [Theory]
    [InlineData("urls", false)]
    [InlineData("Kestrel:Endpoints:Web:Url", false)]
    [InlineData("urls", true)]
    public async Task The_application_keeps_its_port_and_only_the_probes_are_open(string setting, bool isMapped)
    {
        var builder = CreateBuilder(setting);
        builder.Services.AddAuthentication().AddBearerToken();
        builder.Services.AddAuthorizationBuilder().SetFallbackPolicy(new AuthorizationPolicyBuilder().RequireAuthenticatedUser().Build());
        await using var app = builder.Build();
        app.MapGet("/health/ready", () => "the application's own check").AllowAnonymous();
        if (isMapped) app.MapActorCluster();
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new Uri($"http://{_address}") };
        Assert.Equal(Healthy, await http.GetStringAsync("/health/live"));
        await UntilAsync(async () => (await http.GetAsync("/health")).IsSuccessStatusCode);
        Assert.Equal(Healthy, await http.GetStringAsync("/health"));
        Assert.Equal("the application's own check", await http.GetStringAsync("/health/ready"));
        await http.CallAsync("GET /v1/members").ReturnsAsync(401);
    }

    [Fact]
    public async Task A_node_without_its_cluster_is_alive_but_not_ready()
    {
        var builder = CreateBuilder("urls");
        builder.Services.Configure<ActorClusterOptions>(options => options.Expect = 3);
        await using var app = builder.Build();
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new Uri($"http://{_address}") };
        await http.CallAsync("GET /health/live").ReturnsAsync(200);
        await http.CallAsync("GET /health").ReturnsAsync(503, "Unhealthy");
        await http.CallAsync("GET /v1/members").ReturnsAsync(404);
    }

    [Fact]
    public async Task The_node_opens_the_port_if_the_code_overrides_the_configured_one()
    {
        var builder = CreateBuilder("urls");
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var app = builder.Build();
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new Uri($"http://{_address}") };
        await http.CallAsync("GET /v1/members").ReturnsAsync(200);
    }

    WebApplicationBuilder CreateBuilder(string setting)
    {
        var builder = WebApplication.CreateSlimBuilder([$"--{setting}=http://{_address}"]);
        var options = ClusterBuilder.LoneOptions();
        options.Http = _address;
        builder.Services.AddActorCluster(options.CopyTo);
        return builder;
    }
}
