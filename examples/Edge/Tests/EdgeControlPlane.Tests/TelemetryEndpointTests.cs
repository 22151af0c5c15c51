using System.Security.Claims;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace EdgeControlPlane.Tests;

/// <summary>Heartbeats take priority over telemetry. In these tests the telemetry grains do not respond.</summary>
public sealed class TelemetryEndpointTests : IDisposable
{
    const string Path = "/api/v1/sync/telemetry";

    readonly WebApplication _app;

    public TelemetryEndpointTests()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddDevices().AddSingleton<IGrainCaller, SilentGrains>().AddEdgeJson();
        _app = builder.Build();
        _app.MapDevices();
    }

    IEnumerable<RouteEndpoint> Endpoints => ((IEndpointRouteBuilder)_app).DataSources.SelectMany(source => source.Endpoints).Cast<RouteEndpoint>();

    public void Dispose() => ((IDisposable)_app).Dispose();

    [Fact]
    public void Telemetry_is_the_only_device_request_that_waits_to_be_batched() =>
        Assert.Equal(Path, Assert.Single(Endpoints, endpoint => endpoint.Metadata.OfType<BatchedAttribute>().Any()).RoutePattern.RawText);

    [Fact]
    public async Task A_batch_over_capacity_gets_a_retry_delay()
    {
        var take = Endpoints.Single(endpoint => endpoint.RoutePattern.RawText == Path).RequestDelegate!;
        var places = (4 * Environment.ProcessorCount) + 100;

        var ended = await await Task.WhenAny(Enumerable.Range(0, places + 1).Select(async _ =>
        {
            var http = Batch();
            await take(http);
            return http.Response;
        })).WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Equal((503, "20"), (ended.StatusCode, ended.Headers.RetryAfter.ToString()));
    }

    DefaultHttpContext Batch()
    {
        var batch = new TelemetryBatch("d", [new("s", DateTimeOffset.UnixEpoch, "temperature", 20)]);
        var device = new ClaimsIdentity([new(ClaimTypes.Name, "d"), new(ChecksTokenAttribute.Hash, "hash")]);
        var http = new DefaultHttpContext { RequestServices = _app.Services, User = new(device) };
        (http.Request.ContentType, http.Request.Body) =
            ("application/json", new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(batch, EdgeJson.Options)));
        http.Features.Set<IHttpRequestBodyDetectionFeature>(new WithBody());
        return http;
    }

    sealed class WithBody : IHttpRequestBodyDetectionFeature
    {
        public bool CanHaveBody => true;
    }

    sealed class SilentGrains : IGrainCaller
    {
        public Task<TReply> CallAsync<TMessage, TReply>(
            GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default) =>
            new TaskCompletionSource<TReply>().Task;
    }
}
