using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.V1;
using ActorCluster.Web.Legacy;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>
/// With tokens enabled, every route and method requires a token with the right role. The endpoints come from the node's own API descriptions, so a
/// new one is expected to reject readers unless it counts as a read or is listed here.
/// </summary>
[Collection(TokensCollection.Name)]
public sealed partial class EveryDoorTests(GuardedApis cluster)
{
    /// <summary>The anonymous routes: health checks, and what the dashboard needs before sign-in.</summary>
    static readonly HashSet<string> ForAnybody =
        [
            "GET /health",
            "GET /health/live",
            "GET /health/ready",
            "GET /health/cluster",
            "DELETE /v1/session",
            "GET /v1/session/issuer",
            "POST /v1/session/issuer",
        ];

    /// <summary>The POST routes open to readers. A grain decides which of its methods are read-only, and every role may sign in.</summary>
    static readonly HashSet<string> ForReaders =
        ["POST /v1/grains/{kind}/{identity}/{method}", "POST /v1/session", "POST /v1/workflows/{name}/{id}/query/{query}"];

    static readonly HashSet<string> ForOperators =
    [
        "GET /v1/tokens", "PUT /v1/tokens/{name}", "POST /v1/tokens/{name}", "DELETE /v1/tokens/{name}", "GET /v1/audit", "POST /dashboard/operate",
        "PUT /v1/kinds/{kind}/grains/{identity}/state", "DELETE /v1/kinds/{kind}/grains/{identity}/state",
        "DELETE /v1/kinds/{kind}/grains/{identity}/reminders/{name}", "POST /v1/kinds/{kind}/grains/{identity}/reminders/{name}/fire",
        "POST /v1/kinds/{kind}/grains/{identity}/deactivate",
        "GET /v1/dead-letters", "GET /v1/dead-letters/{id}", "POST /v1/dead-letters/{id}/retry", "DELETE /v1/dead-letters/{id}",
        "POST /v1/kinds/{kind}/import", "POST /v1/erasures",
    ];

    static readonly string[] GrpcReadsForOperators = ["actorcluster.v1.DeadLetters.List", "actorcluster.v1.DeadLetters.Get"];

    /// <summary>The dashboard's routes, which the OpenAPI description omits.</summary>
    static readonly string[] OfThePage =
        ["GET /dashboard/stream", "GET /dashboard/history", "GET /dashboard/statistics", "GET /dashboard/state", "POST /dashboard/operate"];

    static readonly string[] GrpcReads = ["Get", "List", "Query", "Scan", "Watch", "Locate", "Call"];

    [Fact]
    public async Task Every_route_of_the_HTTP_API_takes_a_token_and_its_role()
    {
        using var nobody = cluster.Http(0, null);
        using var document = JsonDocument.Parse(await nobody.GetStringAsync("/openapi/v1.json"));
        string[] routes =
        [
            .. from path in document.RootElement.GetProperty("paths").EnumerateObject()
               from method in path.Value.EnumerateObject()
               where method.Name != "parameters"
               select $"{method.Name.ToUpperInvariant()} {path.Name}",
            .. OfThePage,
        ];
        Assert.Empty(ForAnybody.Concat(ForReaders).Concat(ForOperators).Except(routes));
        Assert.True(routes.Length > 30);
        using var reader = cluster.Http(0, "reader");
        using var writer = cluster.Http(1, "writer");
        foreach (var route in routes)
        {
            Assert.True(ForAnybody.Contains(route) == (await StatusOf(nobody, route) is not 401), route);
            var isRead = route.StartsWith("GET ", StringComparison.Ordinal) || ForReaders.Contains(route) || ForAnybody.Contains(route);
            Assert.True((isRead && !ForOperators.Contains(route)) == (await StatusOf(reader, route) is not (401 or 403)), route);
            if (ForOperators.Contains(route)) Assert.True(await StatusOf(writer, route) == 403, route);
        }

        static async Task<int> StatusOf(HttpClient http, string route)
        {
            var (method, path) = (route.Split(' ')[0], Placeholder().Replace(route.Split(' ')[1], "none"));
            using var request = new HttpRequestMessage(new HttpMethod(method), path);
            // Cross-origin sign-in is rejected regardless of tokens, so send the node's own origin.
            if (method == "POST") request.Headers.Add("Origin", http.BaseAddress!.GetLeftPart(UriPartial.Authority));
            using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            return (int)answer.StatusCode;
        }
    }

    [Fact]
    public async Task Every_method_of_the_gRPC_API_takes_a_token_and_its_role()
    {
        using var channel = GrpcChannel.ForAddress("http://" + cluster.Nodes[0].System.Address);
        var calls = channel.CreateCallInvoker();
        var methods = ApiReflection.Descriptor.Services.SelectMany(service => service.Methods).ToList();
        Assert.True(methods.Count > 20);
        foreach (var method in methods)
        {
            Assert.True(await StatusOf(method, null) == StatusCode.Unauthenticated, method.FullName);
            var isRead = GrpcReads.Any(read => method.Name.StartsWith(read, StringComparison.Ordinal))
                && !GrpcReadsForOperators.Contains(method.FullName);
            Assert.True(
                isRead == (await StatusOf(method, "reader") is not (StatusCode.Unauthenticated or StatusCode.PermissionDenied)),
                method.FullName);
        }

        // Sends an empty request and returns the status of its first result.
        async Task<StatusCode> StatusOf(MethodDescriptor method, string? token)
        {
            var bytes = Marshallers.Create(static (byte[] message) => message, static message => message);
            var type = method.IsServerStreaming ? MethodType.ServerStreaming : MethodType.Unary;
            using var call = calls.AsyncServerStreamingCall(
                new Method<byte[], byte[]>(type, method.Service.FullName, method.Name, bytes, bytes), null, cluster.GrpcAs(token), []);
            try
            {
                await call.ResponseStream.MoveNext(default);
                return StatusCode.OK;
            }
            catch (RpcException e)
            {
                return e.StatusCode;
            }
        }
    }

    [Fact]
    public async Task Only_an_operator_erases_an_identity_or_clears_a_topic()
    {
        await using var writer = await cluster.ConnectAsync("writer", node: 0);
        var erase = await Assert.ThrowsAnyAsync<Exception>(() => writer.Repair.EraseAsync(new() { Identity = "a", Kinds = { "topic" } }));
        var clear = await Assert.ThrowsAnyAsync<Exception>(() => new TopicOperations(writer).ClearAsync("news"));
        Assert.All([erase, clear], rejection => Assert.Contains("operator", rejection.Message, StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task The_legacy_APIs_require_a_token_and_its_role()
    {
        var (node, place) = (cluster.Nodes[0], new HostPort("127.0.0.1", 0));
        var places = new LegacyAddresses(place, place, false);
        var older = new LegacyApis(
            new NodeOperations(node),
            new NodeStoreGroup(node, new ActorClusterOptions { Name = "n1" }),
            MemoryBudget.OfProcess(),
            TimeProvider.System);
        await TryAsync(older.Keys(places, places), ["GET /get?key=a"], ["PUT /set", "DELETE /delete?key=a"]);
        await TryAsync(older.Raft(places), ["GET /raft/status"], ["POST /raft/requestvote", "POST /raft/appendentries"]);
        await TryAsync(
            older.Tables(places), ["GET /status", "POST /get-item", "POST /query-items"], ["POST /create-table", "POST /put-item", "POST /other"]);

        async Task TryAsync(ILegacyApi api, string[] reads, string[] writes)
        {
            await using var server = new LegacyServer(
                api, place, tls: null, MemoryBudget.OfProcess(), TimeProvider.System, NullLoggerFactory.Instance, node.Access.Guard);
            await server.StartAsync(default);
            foreach (var route in (string[])[.. reads, .. writes])
            {
                Assert.Equal(401, await StatusOf(server.Addresses[0], route, null));
                Assert.True(reads.Contains(route) == (await StatusOf(server.Addresses[0], route, "reader") is not (401 or 403)), route);
            }
        }

        async Task<int> StatusOf(Uri address, string route, string? token)
        {
            using var http = new HttpClient();
            using var request = new HttpRequestMessage(new HttpMethod(route.Split(' ')[0]), new Uri(address, route.Split(' ')[1]));
            if (token is not null) request.Headers.Authorization = AuthenticationHeaderValue.Parse("Bearer " + cluster.TokenOf(token));
            using var answer = await http.SendAsync(request);
            return (int)answer.StatusCode;
        }
    }

    [GeneratedRegex("{[^}]+}")]
    private static partial Regex Placeholder();
}
