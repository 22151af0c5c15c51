using System.Text.Json;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace EdgeControlPlane.Tests;

/// <summary>An agent retries after a 503, so the status must distinguish cluster failures from invalid requests.</summary>
public sealed class ErrorsTests
{
    [Theory]
    [InlineData(ErrorCode.NoQuorum, ErrorCode.None, 503)]
    [InlineData(ErrorCode.GrainFailed, ErrorCode.NoQuorum, 503)]
    [InlineData(ErrorCode.GrainFailed, ErrorCode.DeadlineExceeded, 503)]
    [InlineData(ErrorCode.GrainFailed, ErrorCode.InvalidArgument, 500)]
    [InlineData(ErrorCode.GrainFailed, ErrorCode.None, 500)]
    [InlineData(ErrorCode.Refused, ErrorCode.None, 409)]
    public async Task A_failed_grain_call_is_retryable_when_the_cluster_is_unavailable(ErrorCode code, ErrorCode cause, int status)
    {
        await using var app = WebApplication.CreateSlimBuilder().Build();
        app.UseErrorBodies();
        app.Run(_ => throw new GrainCallException(new Failure { Code = code, Cause = cause }));
        using var body = new MemoryStream();
        var http = new DefaultHttpContext { RequestServices = app.Services, Response = { Body = body } };

        await ((IApplicationBuilder)app).Build()(http);

        var response = JsonSerializer.Deserialize<ErrorBody>(body.ToArray(), EdgeJson.Options)!;
        Assert.Equal((status, status == 503), (http.Response.StatusCode, response.Error.Retryable));
    }
}
