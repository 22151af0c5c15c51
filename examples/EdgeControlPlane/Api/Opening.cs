using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace EdgeControlPlane;

/// <summary>
/// Sends heartbeats and telemetry on to other nodes until this one has been ready once. Agents know all nodes and ask no load balancer, and
/// what they bring would keep a node that has just started from catching up.
/// </summary>
public sealed class Opening(HealthCheckService health) : IMiddleware
{
    static readonly IResult NotYet = Results.Json(
        new ErrorBody(new ErrorInfo("UNAVAILABLE", "this node is starting: ask another one, or come again", Retryable: true)),
        EdgeJson.Options,
        statusCode: StatusCodes.Status503ServiceUnavailable);

    volatile bool _isOpen;

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        _isOpen || !ChecksTokenAttribute.IsAt(context) ? next(context) : OpenAsync(context, next);

    async Task OpenAsync(HttpContext context, RequestDelegate next)
    {
        var node = await health.CheckHealthAsync(check => check.Name == Operations.NodeCheck);
        if (node.Status != HealthStatus.Unhealthy) _isOpen = true;
        await (_isOpen ? next(context) : NotYet.ExecuteAsync(context));
    }
}
