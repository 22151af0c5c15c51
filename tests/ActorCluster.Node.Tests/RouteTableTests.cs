using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Links.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Web.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Node.Tests;

/// <summary>Every route in the table is dispatched, authorized and described.</summary>
[Collection(ApplicationCollection.Name)]
public sealed class RouteTableTests(MappedApiTests.Application application)
{
    /// <summary>The name and the required right of every route. Applications depend on both, so a new route must be added here.</summary>
    static readonly Dictionary<string, string> Rights = new(StringComparer.Ordinal)
    {
        ["Anonymous"] = "GetApiDocs GetClusterHealth GetDashboard GetHealth GetLiveness GetOpenApiDocument GetReadiness GetSignInPlace "
            + "SignInElsewhere SignOut",
        ["Reader Cluster"] = "GetDashboardHistory GetDashboardStatistics "
            + "GetDeadLetterSummary GetDeployment GetGroups GetMembers GetMetrics GetPartitions GetSession ListGrainKinds ListWorkflowNames "
            + "SignIn StreamDashboard",
        ["Reader Keys"] = "GetKey GetLease ListKeys",
        ["Writer Keys"] = "ChangeKey DeleteKey GrantLease KeepLeaseAlive PutKey RevokeLease",
        ["Reader Tables"] = "GetItems GetTable ListTables",
        ["Writer Tables"] = "CreateTable DeleteItem DeleteTable PutItem UpdateItem",
        ["Reader Kinds"] = "CallGrain CountGrains ExportGrains GetGrainState GetWorkflow GetWorkflowHistory GetWorkflowUpdate InspectGrain "
            + "InspectWorkflow ListGrainIndexes ListGrains ListWorkflows LocateGrain QueryWorkflow ReadGrainCollection ReadGrainState",
        ["Writer Kinds"] = "CancelWorkflow ChangeWorkflows RemoveWorkflowSignal RestartWorkflow ResumeWorkflow RetryWorkflow SignalWorkflow "
            + "StartWorkflow TerminateWorkflow UpdateWorkflow",
        ["Operator Cluster"] = "CancelReminder CreateToken DeactivateGrain DeleteGrainState DiscardDeadLetter Erase FireReminder GetAuditLog "
            + "GetDeadLetter ImportGrains ListDeadLetters ListTokens OperateCluster ReplaceGrainState RetryDeadLetter RevokeToken RotateToken",
    };

    readonly HttpClient _http = application.Http;

    [Fact]
    public async Task Every_route_is_dispatched()
    {
        foreach (var (resource, route) in RouteTable.Routes)
        {
            Assert.Same(route, Match(route.Method, PathOf(resource)).Route);
            using var request = new HttpRequestMessage(new HttpMethod(route.Method), PathOf(resource));
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            if (response.IsSuccessStatusCode) continue;
            using var problem = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            var code = problem.RootElement.TryGetProperty("code", out var value) ? value.GetString() : null;
            Assert.False(code is "NoSuchPath" or "MethodNotAllowed" or "Internal", $"{route.Name} returned {code}");
        }
    }

    [Fact]
    public Task A_read_never_reaches_the_operator_handler() => _http.CallAsync("GET /dashboard/operate?do=drain&member=n3").ReturnsAsync(405);

    [Fact]
    public void Every_route_requires_its_documented_right()
    {
        var actual = RouteTable.Routes.GroupBy(entry => RightOf(Match(entry.Route.Method, PathOf(entry.Resource))), entry => entry.Route.Name);
        Assert.Equal(Rights, actual.ToDictionary(names => names.Key, names => string.Join(' ', names.Order(StringComparer.Ordinal))));
    }

    [Fact]
    public async Task Every_route_that_requires_a_right_rejects_a_request_without_a_token()
    {
        using var guard = new AccessGuard([], _ => false, TimeProvider.System);
        guard.Learn(new Protocol.Access.AccessList());
        await using var server = ServedApi.Of(new InMemoryKv(1), new KnownCluster(), guard: guard);
        await server.StartAsync(default);
        using var http = new HttpClient { BaseAddress = server.Addresses[0] };
        foreach (var (resource, route) in RouteTable.Routes)
        {
            var (status, _) = await http.CallAsync($"{route.Method} {PathOf(resource)}");
            Assert.Equal((route.Name, !Rights["Anonymous"].Split(' ').Contains(route.Name)), (route.Name, status == 401));
        }
    }

    [Fact]
    public async Task Every_route_except_the_pages_is_described()
    {
        using var document = JsonDocument.Parse(await _http.GetStringAsync("/openapi/v1.json"));
        var described = from path in document.RootElement.GetProperty("paths").EnumerateObject()
                        from method in path.Value.EnumerateObject()
                        select $"{method.Name.ToUpperInvariant()} {path.Name} {method.Value.GetProperty("operationId")}";
        var declared = RouteTable.Routes.Where(entry => entry.Resource.Group.Tag != "Pages")
            .Select(entry => $"{entry.Route.Method} {entry.Resource.Template} {entry.Route.Name}");
        Assert.Equal(declared.Order(StringComparer.Ordinal), described.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("/v1/unknown", "/")]
    [InlineData("/v1/grains/kind", "/v1/grains")]
    [InlineData("/v1/grains/kind//method", "/v1/grains")]
    [InlineData("/v1/dead-letters/a/b", "/v1/dead-letters")]
    [InlineData("/health/unknown", "/health")]
    public async Task The_404_message_lists_the_paths_in_the_table(string path, string prefix)
    {
        var paths = RouteTable.Routes.Select(entry => entry.Resource.Template).Where(known => known.StartsWith(prefix, StringComparison.Ordinal));
        await _http.CallAsync("GET " + path).ReturnsAsync(404, $"expected one of {string.Join(", ", paths.Distinct())}. ");
    }

    [Theory]
    [InlineData("GET", "/v1/kv/a/../%2F?x=/", "GetKey", "a/../%2F")]
    [InlineData("put", "/v1/kv/a", null, "a")]
    [InlineData("GET", "/v1/kv/", "GetKey", "")]
    [InlineData("HEAD", "/v1/kv/?prefix=a", "ListKeys", "")]
    [InlineData("DELETE", "/v1/tables/items", "DeleteTable", "items")]
    [InlineData("DELETE", "/v1/tables/a/b/items", "DeleteItem", "a/b")]
    [InlineData("DELETE", "/v1/tables/", null, "")]
    [InlineData("delete", "/v1/tables/a", null, "a")]
    [InlineData("HEAD", "/v1/tables/a", null, "a")]
    [InlineData("DELETE", "/v1/dead-letters/summary", null, "")]
    public void A_request_is_matched_by_its_raw_target(string method, string target, string? name, string argument)
    {
        var request = Match(method, target);
        Assert.Equal((name, argument), (request.Route?.Name, request.Argument.ToString()));
    }

    static string PathOf(HttpResource resource) => Regex.Replace(resource.Template, "{[a-z]+}", "routed");

    static string RightOf(RoutedRequest request) =>
        !request.IsAnonymous && request.Resource.Right!(request) is var right ? $"{right.Role} {right.Scope}" : "Anonymous";

    static RoutedRequest Match(string method, string target)
    {
        var http = new DefaultHttpContext { Request = { Method = method, QueryString = new(new Uri("http://localhost" + target).Query) } };
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        return RouteTable.Match(http, 0);
    }
}
