using ActorCluster.Testing.Http;
using Microsoft.AspNetCore.Builder;

namespace ActorCluster.Node.Tests;

/// <summary>An application attaches policies to single routes. Under /guarded, only Ada may delete tables, and reading a key needs a user.</summary>
[Collection(ApplicationCollection.Name)]
public sealed class RoutePolicyTests(MappedApiTests.Application application)
{
    const string Ada = "X-User: ada";

    readonly HttpClient _http = application.Http;

    [Fact]
    public async Task A_policy_applies_only_to_its_route()
    {
        await _http.CallAsync("PUT /guarded/v1/tables/policed?partitionKey=id").ReturnsAsync(200);
        await _http.CallAsync("DELETE /guarded/v1/tables/policed/items?partitionKey=a").ReturnsAsync(200);
        await _http.CallAsync("DELETE /guarded/v1/tables/policed").ReturnsAsync(401);
        await _http.CallAsync("DELETE /guarded/v1/tables/policed", null, "X-User: bob").ReturnsAsync(403);
        await _http.CallAsync("GET /guarded/v1/tables/policed").ReturnsAsync(200);
        await _http.CallAsync("POST /guarded/v1/tables/policed").ReturnsAsync(405);
        await _http.CallAsync("DELETE /guarded/v1/tables/policed", null, Ada).ReturnsAsync(200, "\"existed\":true");
    }

    [Theory]
    [InlineData("DELETE /guarded/v1/tables/%73pelled", 401)]
    [InlineData("DELETE /guarded/v1/tables/spelled/", 401)]
    [InlineData("DELETE /guarded/v1/tables/spelled%2Fitems", 401)]
    [InlineData("DELETE /guarded/v1/tables/spelled/ITEMS", 401)]
    [InlineData("DELETE /guarded/v1/tables/spelled/%69tems", 401)]
    [InlineData("DELETE /guarded/v1/tables/../kv/spelled", 401)]
    [InlineData("DELETE /GUARDED/v1/tables/spelled", 401)]
    [InlineData("DELETE /%67uarded/v1/tables/spelled", 401)]
    [InlineData("DELETE /mounted/guarded/v1/tables/spelled", 401)]
    [InlineData("DELETE /guarded/v1/tables/../../health", 404)]
    [InlineData("DELETE /guarded/V1/Tables/spelled", 404)]
    [InlineData("DELETE /guarded/v1/%74ables/spelled", 404)]
    [InlineData("DELETE /guarded/v1//tables/spelled", 404)]
    [InlineData("DELETE /guarded/health/../v1/tables/spelled", 404)]
    [InlineData("HEAD /guarded/v1/kv/spelled", 401)]
    [InlineData("GET /guarded/v1/kv/spelled?watch", 401)]
    [InlineData("HEAD /guarded/metrics", 401)]
    [InlineData("GET /guarded/metrics/", 404)]
    [InlineData("GET /guarded/METRICS", 404)]
    public async Task No_spelling_reaches_a_route_without_its_policy(string request, int status)
    {
        await _http.CallAsync("PUT /v1/tables/spelled?partitionKey=id");
        await _http.CallAsync(request).ReturnsAsync(status);
        await _http.CallAsync("GET /v1/tables/spelled").ReturnsAsync(200);
    }

    [Fact]
    public async Task A_request_that_becomes_another_route_after_authorization_is_rejected()
    {
        await _http.CallAsync("PUT /guarded/v1/tables/overridden?partitionKey=id").ReturnsAsync(200);
        await _http.CallAsync("GET /guarded/v1/tables/overridden", null, "X-Late-Method: DELETE").ReturnsAsync(404);
        await _http.CallAsync("GET /guarded/v1/tables/overridden").ReturnsAsync(200);
    }

    [Fact]
    public async Task A_route_with_a_policy_still_reads_its_key_from_the_raw_path()
    {
        await _http.CallAsync("PUT /guarded/v1/kv/raw/../a%252F//b", "value").ReturnsAsync(200, "\"raw/../a%2F//b\"");
        await _http.CallAsync("GET /mounted/guarded/v1/kv/raw%2F..%2Fa%252F%2F%2Fb", null, Ada).ReturnsAsync(200, "value");
    }

    [Fact]
    public async Task One_route_can_be_exempt_from_the_policy_of_the_whole_API()
    {
        await _http.CallAsync("GET /private/health/live").ReturnsAsync(200, "\"n1\"");
        await _http.CallAsync("GET /private/health/cluster").ReturnsAsync(401);
        await _http.CallAsync("GET /private/v1/kv/../../health/live").ReturnsAsync(401);
    }

    [Theory]
    [InlineData("/health")]
    [InlineData("/health/ready")]
    [InlineData("/health/live")]
    public async Task A_probe_needs_no_credentials_but_then_gets_only_the_status(string path)
    {
        Assert.Equal("""{"status":"Healthy"}""", await _http.GetStringAsync("/cluster" + path));
        await _http.CallAsync($"GET /cluster{path}", null, Ada).ReturnsAsync(200, "\"n1\"");
        await _http.CallAsync($"GET {path}").ReturnsAsync(200, "\"n1\"");
        await _http.CallAsync($"GET /cluster/v1/kv/../..{path}").ReturnsAsync(401);
    }

    [Fact]
    public async Task A_probe_can_have_a_policy_of_its_own()
    {
        await _http.CallAsync("GET /guarded/health/ready").ReturnsAsync(401);
        await _http.CallAsync("GET /guarded/health/ready", null, Ada).ReturnsAsync(200);
    }

    [Fact]
    public async Task An_unknown_name_fails_at_startup_and_every_listed_name_is_accepted()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddActorCluster(ClusterBuilder.LoneOptions().CopyTo);
        await using var app = builder.Build();

        var error = Assert.Throws<ArgumentException>(() => app.MapActorCluster(api => api.Route("DropTable")));
        Assert.StartsWith("'DropTable' is not a valid route name", error.Message, StringComparison.Ordinal);
        app.MapActorCluster(api => Assert.All(Web.Routing.RouteTable.Routes, entry =>
        {
            Assert.Contains(entry.Route.Name, error.Message, StringComparison.Ordinal);
            Assert.Same(api.Route(entry.Route.Name), api.Route(entry.Route.Name));
        }));
    }
}
