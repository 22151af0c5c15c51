using System.Net;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.V1;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Through every API, a prefix-limited token can use leases on its own keys, but not a lease that may hold other keys.</summary>
[Collection(TokensCollection.Name)]
public sealed class LeaseDoorsTests(GuardedApis cluster)
{
    static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Over_HTTP()
    {
        var wide = await BeginAsync("lh");
        using var http = cluster.Http(0, "lh");
        http.DefaultRequestHeaders.Add("Idempotency-Key", "the same for all");
        var id = (await JsonAsync(HttpMethod.Post, "/v1/leases?ttl=1h&prefix=lh/%C3%BC%3F")).GetProperty("id").GetString()!;
        Assert.Equal(id, (await JsonAsync(HttpMethod.Post, "/v1/leases?ttl=1h&prefix=lh/%C3%BC%3F")).GetProperty("id").GetString());
        http.DefaultRequestHeaders.Remove("Idempotency-Key");
        var (lease, key) = (Uri.EscapeDataString(id), "/v1/kv/lh/%C3%BC%3F1");

        await JsonAsync(HttpMethod.Put, $"{key}?lease={lease}");
        Assert.Equal([lease], (await http.GetAsync(key)).Headers.GetValues("X-Lease"));
        Assert.Equal(1, (await JsonAsync(HttpMethod.Get, $"/v1/kv/?prefix=lh/&lease={lease}")).GetProperty("items").GetArrayLength());
        Assert.Equal(3_600_000, (await JsonAsync(HttpMethod.Patch, $"/v1/leases/{lease}")).GetProperty("leftMs").GetInt32());
        Assert.Equal(3_600_000, (await JsonAsync(HttpMethod.Get, $"/v1/leases/{lease}")).GetProperty("ttlMs").GetInt32());
        foreach (var wrong in (string[])["lease=", $"lease={lease}&lease={lease}", $"lease={lease}&ttl=1s", "lease=7"])
            await JsonAsync(HttpMethod.Put, $"{key}?{wrong}", HttpStatusCode.BadRequest);
        await JsonAsync(HttpMethod.Patch, $"{key}?add=1&lease={lease}", HttpStatusCode.BadRequest);
        await JsonAsync(HttpMethod.Post, "/v1/leases?prefix=lh/", HttpStatusCode.BadRequest);

        await JsonAsync(HttpMethod.Post, "/v1/leases?ttl=1h&prefix=l", HttpStatusCode.Forbidden);
        foreach (var method in (HttpMethod[])[HttpMethod.Get, HttpMethod.Patch, HttpMethod.Delete])
            await JsonAsync(method, $"/v1/leases/{wide}?prefix=lh/", HttpStatusCode.Forbidden);

        Assert.True((await JsonAsync(HttpMethod.Delete, $"/v1/leases/{lease}")).GetProperty("existed").GetBoolean());
        foreach (var (method, path) in new[]
        {
            (HttpMethod.Get, $"/v1/leases/{lease}"),
            (HttpMethod.Patch, $"/v1/leases/{lease}"),
            (HttpMethod.Put, $"{key}?lease={lease}"),
        })
            Assert.Equal("LeaseEnded", (await JsonAsync(method, path, HttpStatusCode.NotFound)).GetProperty("code").GetString());

        async Task<JsonElement> JsonAsync(HttpMethod method, string path, HttpStatusCode status = HttpStatusCode.OK)
        {
            using var answer = await http.SendAsync(new HttpRequestMessage(method, path));
            var text = await answer.Content.ReadAsStringAsync();
            Assert.True(answer.StatusCode == status, $"{method} {path}: {text}");
            return JsonDocument.Parse(text).RootElement;
        }
    }

    [Fact]
    public async Task Over_gRPC()
    {
        var wide = await BeginAsync("lg");
        using var channel = GrpcChannel.ForAddress("http://" + cluster.Nodes[1].System.Address);
        var (keys, me) = (new Keys.KeysClient(channel), cluster.GrpcAs("lg"));
        var id = (await keys.GrantLeaseAsync(new() { TtlMs = 3_600_000, Prefix = "lg/" }, me)).Id;
        await keys.PutAsync(new() { Key = "lg/1", Lease = id }, me);
        await keys.PutAsync(new() { Key = "lg/2" }, me);
        Assert.Equal(id, (await keys.GetAsync(new() { Key = "lg/1" }, me)).Lease);
        Assert.Equal("lg/1", Assert.Single((await keys.ListAsync(new() { Prefix = "lg/", Lease = id }, me)).Items).Key);
        Assert.Equal(3_600_000UL, (await keys.KeepLeaseAliveAsync(new() { Id = id }, me)).LeftMs);
        Assert.Equal(id, (await keys.GetLeaseAsync(new() { Id = id }, me)).Lease.Id);

        await EndsAsync(StatusCode.PermissionDenied, keys.GrantLeaseAsync(new() { TtlMs = 1000 }, me));
        await EndsAsync(StatusCode.PermissionDenied, keys.GetLeaseAsync(new() { Id = wide }, me));
        await EndsAsync(StatusCode.PermissionDenied, keys.KeepLeaseAliveAsync(new() { Id = wide }, me));
        await EndsAsync(StatusCode.PermissionDenied, keys.RevokeLeaseAsync(new() { Id = wide }, me));

        Assert.True((await keys.RevokeLeaseAsync(new() { Id = id }, me)).Existed);
        Assert.False((await keys.GetLeaseAsync(new() { Id = id }, me)).Found);
        Assert.Empty((await keys.ListAsync(new() { Prefix = "lg/", Lease = id }, me)).Items);
        await EndsAsync(StatusCode.NotFound, keys.KeepLeaseAliveAsync(new() { Id = id }, me));
        await EndsAsync(StatusCode.NotFound, keys.PutAsync(new() { Key = "lg/1", Lease = id }, me));

        static async Task EndsAsync<T>(StatusCode status, AsyncUnaryCall<T> call) =>
            Assert.Equal(status, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);
    }

    [Fact]
    public async Task With_the_client()
    {
        var wide = await BeginAsync("lc");
        await using var client = await cluster.ConnectAsync("lc", node: 0);
        await using var reader = await cluster.ConnectAsync("reader", node: 1);
        await using var writer = await cluster.ConnectAsync("writer", node: 1);
        var leases = client.Kv.Leases;
        await using var held = await leases.HoldAsync(Hour, "lc/");
        await client.Kv.WriteAsync(new("lc/1", default) { Lease = held.Id });
        Assert.Equal(held.Id, (await reader.Kv.GetAsync("lc/1"))?.Lease);
        Assert.Equal(Hour, (await reader.Kv.Leases.GetAsync(held.Id))?.Ttl);

        await EndsAsync(ErrorCode.Refused, leases.GrantAsync(Hour));
        await EndsAsync(ErrorCode.Refused, leases.GetAsync(wide));
        await EndsAsync(ErrorCode.Refused, leases.KeepAliveAsync(wide));
        await EndsAsync(ErrorCode.Refused, leases.RevokeAsync(wide));
        await EndsAsync(ErrorCode.Refused, reader.Kv.Leases.KeepAliveAsync(held.Id));
        await EndsAsync(ErrorCode.Refused, reader.Kv.Leases.RevokeAsync(held.Id));
        await EndsAsync(ErrorCode.InvalidArgument, writer.Kv.WriteAsync(new("not the limited one's", default) { Lease = held.Id }));

        await held.DisposeAsync();
        await EndsAsync(ErrorCode.LeaseEnded, client.Kv.WriteAsync(new("lc/2", default) { Lease = held.Id }));

        static async Task EndsAsync(ErrorCode code, Task call) =>
            Assert.Equal(code, (await Assert.ThrowsAsync<NotExecutedException>(() => call)).Code);
    }

    /// <summary>Creates a writer token limited to the keys under its name and those that start like the number in a lease ID.</summary>
    /// <returns>The ID of a lease that may hold any key.</returns>
    async Task<string> BeginAsync(string name)
    {
        await using var me = await cluster.ConnectAsync("operator", node: 0);
        var wide = (await me.Kv.Leases.GrantAsync(Hour)).Id;
        await cluster.CreateTokenAsync(name, AccessRole.Writer, new AccessLimits { Keys = { name + "/", wide[..1] } });
        return wide;
    }
}
