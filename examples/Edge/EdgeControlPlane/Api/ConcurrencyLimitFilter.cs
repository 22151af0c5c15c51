using System.Threading.RateLimiting;

namespace EdgeControlPlane;

/// <summary>
/// Limits an endpoint's concurrent and queued requests, and rejects the excess with a retryable error. A fleet does not slow down on its own, and the
/// node's consensus runs on the same threads, so an unbounded burst would make partitions lose their leaders.
/// </summary>
public sealed class ConcurrencyLimitFilter(int atOnce, int waiting) : IEndpointFilter
{
    static readonly IResult Busy = Results.Json(
        new ErrorBody(new ErrorInfo("UNAVAILABLE", "this node is busy; retry later or on another node", Retryable: true)),
        EdgeJson.Options,
        statusCode: StatusCodes.Status503ServiceUnavailable);

    readonly ConcurrencyLimiter _places = new(new ConcurrencyLimiterOptions { PermitLimit = atOnce, QueueLimit = waiting });

    /// <summary>
    /// The Retry-After delay for deferrable requests, or null to let clients try another node immediately. Rejecting a request also costs work, so a
    /// fleet that retries quickly would keep the nodes busy indefinitely.
    /// </summary>
    public TimeSpan? RetryAfter { get; init; }

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        using var place = await _places.AcquireAsync(cancellationToken: context.HttpContext.RequestAborted);
        if (place.IsAcquired) return await next(context);
        if (RetryAfter is { } pause) context.HttpContext.Response.Headers.RetryAfter = $"{Math.Ceiling(pause.TotalSeconds)}";
        return Busy;
    }
}
