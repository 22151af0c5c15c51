using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace EdgeControlPlane;

/// <summary>
/// Rejects heartbeats and telemetry with 503 until this node is ready for the first time, so that agents use other nodes. Agents call the nodes
/// directly, without a load balancer, and their traffic would keep a newly started node from catching up.
/// </summary>
public sealed class StartupGate(HealthCheckService health) : IMiddleware
{
    static readonly IResult NotYet = Results.Json(
        new ErrorBody(new ErrorInfo("UNAVAILABLE", "this node is starting; retry later or on another node", Retryable: true)),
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
