using ActorCluster.Testing.Http;

namespace ActorCluster.Node.Tests;

/// <summary>Sends the headers that a reverse proxy sends. <c>.ci/checks/reverse-proxy</c> runs these cases behind a real nginx.</summary>
[Collection(nameof(OpenListeners))]
public sealed class ProxyHeadersTests(OpenListeners node)
{
    [Theory]
    [InlineData("/v1/kv/?prefix=proxy/&watch")]
    [InlineData("/dashboard/stream")]
    public async Task Event_streams_turn_off_the_buffering_of_a_proxy(string path)
    {
        using var response = await node["http"].GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(["no"], response.Headers.GetValues("X-Accel-Buffering"));
    }

    [Fact]
    public async Task The_OpenAPI_document_names_the_address_that_the_client_used()
    {
        string[] forwarded = ["X-Forwarded-Proto: https", "X-Forwarded-Host: public.example:8443, inner.example", "X-Forwarded-Prefix: /cluster/"];
        await node["http"].CallAsync("GET /openapi/v1.json", null, forwarded).ReturnsAsync(200, "\"https://public.example:8443/cluster\"");
        await node["http"].CallAsync("GET /openapi/v1.json?relative").ReturnsAsync(200, "\"url\": \"..\"");
    }
}
