using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;

namespace EdgeControlPlane.Tests;

[Collection(nameof(ControlPlane))]
public sealed class AccessTests(ControlPlane plane)
{
    [Fact]
    public async Task A_token_is_valid_only_for_its_node_and_rotates()
    {
        var (one, other) = (await RegisterNodeAsync(), await RegisterNodeAsync());
        Assert.NotEqual(one.Token, other.Token);
        Assert.Equal(HttpStatusCode.OK, await BeatAsync(one.Node.Id, one.Token));
        Assert.Equal(HttpStatusCode.Forbidden, await BeatAsync(one.Node.Id, other.Token));
        Assert.Equal(HttpStatusCode.Unauthorized, await BeatAsync(one.Node.Id, one.Token[..^2] + "xx"));
        Assert.Equal(HttpStatusCode.Forbidden, await BeatAsync(one.Node.Id, ControlPlane.OperatorKey));

        var next = (await plane.SendAsync<Dictionary<string, string>>(HttpMethod.Post, "/api/v1/auth/refresh", token: one.Token))["token"];
        Assert.Equal(HttpStatusCode.OK, await BeatAsync(one.Node.Id, one.Token));
        Assert.Equal(HttpStatusCode.OK, await BeatAsync(one.Node.Id, next));
        Assert.Equal(HttpStatusCode.Unauthorized, await BeatAsync(one.Node.Id, one.Token));
    }

    [Fact]
    public async Task A_retried_registration_creates_no_second_node()
    {
        var node = new RegisterNode("edge", "access", Key: RandomNumberGenerator.GetHexString(64));
        var lost = await plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", node);
        var heard = await plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", node);
        Assert.Equal(lost.Node.Id, heard.Node.Id);
        Assert.Equal(HttpStatusCode.OK, await BeatAsync(heard.Node.Id, heard.Token));
        Assert.Equal(HttpStatusCode.Unauthorized, await BeatAsync(lost.Node.Id, lost.Token));
    }

    [Fact]
    public async Task A_key_has_a_role_a_project_and_an_expiry()
    {
        var made = await MakeAsync(new NewApiKey("shop team", ApiRole.Developer, ["shop"]));
        var (key, id) = (made.Key, made.Info.Id);
        var ofShop = new RegisterFunction { Name = "of-shop", OwnerProjectId = "shop" };
        var ofBank = new RegisterFunction { Name = "of-bank", OwnerProjectId = "bank" };
        Assert.Equal(HttpStatusCode.Created, await StatusAsync(HttpMethod.Post, "functions", key, ofShop));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Post, "functions", key, ofBank));
        Assert.Equal(HttpStatusCode.Created, await StatusAsync(HttpMethod.Post, "functions", ControlPlane.OperatorKey, ofBank));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Post, "functions/of-bank/deploy", key, new Deploy()));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Delete, "functions/of-bank", key));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "functions/of-bank/download", key));
        await plane.CreateAsync<Route>("/api/v1/routes", new Route { Path = "/bank/pay", FunctionId = "of-bank" });
        var own = new Route { Path = "/shop/*", FunctionId = "of-shop", Priority = 1000 };
        Assert.Equal(HttpStatusCode.Created, await StatusAsync(HttpMethod.Post, "routes", key, own));
        foreach (var path in new[] { "/*", "/:any/pay", "/bank/*" })
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Post, "routes", key, own with { Path = path }));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "keys", key));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "nodes", key));

        var rotated = await plane.SendAsync<MadeApiKey>(HttpMethod.Post, $"/api/v1/keys/{id}/rotate");
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(HttpMethod.Get, "nodes", key));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "nodes", rotated.Key));
        Assert.Equal(HttpStatusCode.NoContent, await StatusAsync(HttpMethod.Delete, $"keys/{id}", ControlPlane.OperatorKey));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(HttpMethod.Get, "nodes", rotated.Key));
    }

    [Fact]
    public async Task An_installer_can_only_register_and_no_retry_restores_its_revoked_key()
    {
        var wanted = new NewApiKey("van", ApiRole.Installer);
        var (key, info) = await plane.CreateAsync<MadeApiKey>("/api/v1/keys", ControlPlane.Named("van", wanted));
        Assert.Equal(HttpStatusCode.Created, await StatusAsync(HttpMethod.Post, "nodes/register", key, new RegisterNode("edge", "access")));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync(HttpMethod.Get, "nodes", key));
        Assert.Equal(HttpStatusCode.Unauthorized, (await plane.Http.GetAsync("/api/v1/nodes")).StatusCode);

        await StatusAsync(HttpMethod.Delete, $"keys/{info.Id}", ControlPlane.OperatorKey);

        await plane.SendAsync<ErrorBody>(HttpMethod.Post, "/api/v1/keys", ControlPlane.Named("van", wanted), expected: HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task A_late_attempt_to_create_or_rotate_a_key_invalidates_no_returned_secret()
    {
        Task<MadeApiKey> AttemptToMakeAsync() => plane.CreateAsync<MadeApiKey>("/api/v1/keys", ControlPlane.Named("late", new NewApiKey("late")));
        var (made, madeLate) = (await AttemptToMakeAsync(), await AttemptToMakeAsync());
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "nodes", made.Key));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "nodes", madeLate.Key));

        Task<MadeApiKey> AttemptToRotateAsync() =>
            plane.SendAsync<MadeApiKey>(HttpMethod.Post, $"/api/v1/keys/{made.Info.Id}/rotate", ControlPlane.Named("turn", new { }));
        var rotated = await AttemptToRotateAsync();
        await AttemptToRotateAsync();
        await plane.SendAsync<ErrorBody>(
            HttpMethod.Post, "/api/v1/keys", ControlPlane.Named("late", new NewApiKey("late")), expected: HttpStatusCode.Conflict);

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Get, "nodes", rotated.Key));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(HttpMethod.Get, "nodes", made.Key));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(HttpMethod.Get, "nodes", madeLate.Key));
    }

    [Fact]
    public async Task Excess_requests_of_a_key_are_rejected_until_the_next_minute()
    {
        var key = (await MakeAsync(new NewApiKey("often", PerMinute: 2))).Key;
        using var first = await plane.SendAsync(HttpMethod.Get, "/api/v1/nodes", token: key);
        Assert.Equal(("2", "1"), (first.Headers.GetValues("X-RateLimit-Limit").Single(), first.Headers.GetValues("X-RateLimit-Remaining").Single()));
        await StatusAsync(HttpMethod.Get, "nodes", key);
        using var third = await plane.SendAsync(HttpMethod.Get, "/api/v1/nodes", token: key);
        Assert.Equal(HttpStatusCode.TooManyRequests, third.StatusCode);
        Assert.InRange(third.Headers.RetryAfter!.Delta!.Value.TotalSeconds, 1, 60);
        Assert.True((await third.Content.ReadFromJsonAsync<ErrorBody>(EdgeJson.Options))!.Error.Retryable);
    }

    [Fact]
    public async Task A_key_signs_requests_and_stale_altered_or_replayed_ones_are_rejected()
    {
        var made = await MakeAsync(new NewApiKey("signer", ApiRole.Developer));
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        Assert.Equal(HttpStatusCode.Created, await SignedAsync(now, "signed", "signed"));
        Assert.Equal(HttpStatusCode.Unauthorized, await SignedAsync(now, "signed", "signed"));
        Assert.Equal(HttpStatusCode.Unauthorized, await SignedAsync(now, "signed", "signed", zeros: "0"));
        Assert.Equal(HttpStatusCode.Created, await SignedAsync(now - 1, "signed", "signed"));
        Assert.Equal(HttpStatusCode.Unauthorized, await SignedAsync(now, "signed", "changed"));
        Assert.Equal(HttpStatusCode.Unauthorized, await SignedAsync(now - 600, "signed", "signed"));

        async Task<HttpStatusCode> SignedAsync(long seconds, string signedName, string sentName, string zeros = "")
        {
            // Follows the description in the README.
            var text = $"{seconds}\nPOST\n/api/v1/functions\n{Convert.ToHexStringLower(SHA256.HashData(Body(signedName)))}";
            var secret = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(made.Key)));
            var signature = Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(text)));
            using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/functions") { Content = new ByteArrayContent(Body(sentName)) };
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
            request.Headers.Authorization = new AuthenticationHeaderValue("Signed", $"{made.Info.Id}:{zeros}{seconds}:{signature}");
            using var response = await plane.Http.SendAsync(request);
            return response.StatusCode;
        }

        static byte[] Body(string name) => Encoding.UTF8.GetBytes($$"""{"name":"{{name}}"}""");
    }

    Task<MadeApiKey> MakeAsync(NewApiKey key) => plane.CreateAsync<MadeApiKey>("/api/v1/keys", key);

    Task<RegisteredNode> RegisterNodeAsync() =>
        plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", new RegisterNode("edge", "access"));

    Task<HttpStatusCode> BeatAsync(string node, string token) => StatusAsync(HttpMethod.Post, $"nodes/{node}/heartbeat", token, new Heartbeat());

    async Task<HttpStatusCode> StatusAsync(HttpMethod method, string path, string token, object? body = null)
    {
        using var response = await plane.SendAsync(method, $"/api/v1/{path}", body, token);
        return response.StatusCode;
    }
}
