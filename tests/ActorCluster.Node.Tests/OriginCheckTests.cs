using ActorCluster.Access;
using ActorCluster.Links.Http;
using ActorCluster.Testing.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Node.Tests;

/// <summary>Covers when the Host header is checked, and the middleware for an application's own endpoints.</summary>
public sealed class OriginCheckTests
{
    [Theory]
    [InlineData("127.0.0.1:4050", "localhost:8080", "", false, false)]
    [InlineData("127.0.0.1:4050", "0.0.0.0:8080", "", false, false)]
    [InlineData("10.0.0.1:4050", "127.0.0.1:8080", "", false, false)]
    [InlineData("127.0.0.1:4050", "[::1]:8080", "alias.example", true, false)]
    [InlineData("127.0.0.1:4050", "[::1]:8080", "HTTPS://Other.Example:443", false, true)]
    [InlineData("127.0.0.1:4050", "[::1]:8080", "*", true, true)]
    public void The_listeners_and_the_setting_decide_what_a_node_allows(string listen, string http, string allowed, bool host, bool origin)
    {
        var policy = NodeOrigins.Of(new() { Name = "n1", Listen = listen, Http = http, AllowedOrigins = allowed.Length == 0 ? [] : [allowed] });

        Assert.Equal((host, origin), (Allows("Host", "alias.example:8080"), Allows("Origin", "https://other.example")));

        bool Allows(string header, string value) => policy.Check(new DefaultHttpContext { Request = { Headers = { [header] = value } } }) is null;
    }

    [Theory]
    [InlineData("store:8080", true)]
    [InlineData("store.shop.svc", true)]
    [InlineData("store.shop.svc.cluster.local.:8080", true)]
    [InlineData("n1.example:8080", true)]
    [InlineData("store.svc.rebound.example", false)]
    public void A_node_on_a_network_also_serves_the_names_that_nobody_can_register(string host, bool isServed)
    {
        var policy = NodeOrigins.Of(new() { Name = "n1", Listen = "0.0.0.0:4050", Advertise = "n1.example:4050" });

        Assert.Equal(isServed, policy.Check(new DefaultHttpContext { Request = { Headers = { Host = host } } }) is null);
    }

    [Fact]
    public void The_wildcard_does_not_let_other_pages_use_the_sign_in_cookie() =>
        Assert.False(new OriginPolicy(["*"]).IsTrustedPage(
            new DefaultHttpContext { Request = { Headers = { Origin = "https://a.example" } } }.Request));

    [Fact]
    public async Task The_middleware_protects_an_applications_own_endpoints()
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { Args = ["--ActorCluster:AllowedOrigins:0=https://shop.example"] });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var app = builder.Build();
        app.UseOriginCheck().Run(context => context.Response.WriteAsync("served"));
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };

        await http.CallAsync("POST /", "", "Origin: https://shop.example").ReturnsAsync(200, "served");
        await http.CallAsync("POST /", "", "Origin: https://other.example").ReturnsAsync(403, "ActorCluster:AllowedOrigins");
        await http.CallAsync("GET /", null, "Host: alias.example").ReturnsAsync(403, "ActorCluster:AllowedOrigins");
    }

    [Fact]
    public async Task An_application_that_listens_beyond_loopback_serves_any_host()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        await using var app = builder.Build(); // It is never started, so it opens no port.
        app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Add("http://[::]:8080");
        var request = new DefaultHttpContext { RequestServices = app.Services, Request = { Headers = { Host = "alias.example" } } };

        Assert.Null(new OriginPolicy([]) { OwnNames = [] }.Check(request));
    }
}
