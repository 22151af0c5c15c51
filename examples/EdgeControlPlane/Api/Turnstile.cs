using System.Threading.RateLimiting;

namespace EdgeControlPlane;

/// <summary>
/// Lets so many requests of an endpoint work at once, and so many wait; more are told to come again.
/// A fleet does not slow down by itself, and the node's consensus runs on the same threads: without a bound a burst costs partitions their leaders.
/// </summary>
public sealed class Turnstile(int atOnce, int waiting) : IEndpointFilter
{
    static readonly IResult Busy = Results.Json(
        new ErrorBody(new ErrorInfo("UNAVAILABLE", "this node is busy: come again, or ask another one", Retryable: true)),
        EdgeJson.Options,
        statusCode: StatusCodes.Status503ServiceUnavailable);

    readonly ConcurrencyLimiter _places = new(new ConcurrencyLimiterOptions { PermitLimit = atOnce, QueueLimit = waiting });

    /// <summary>
    /// For requests that can wait; null: they may try another node at once. A refusal is work too, so a fleet that
    /// repeats quickly keeps the nodes busy for ever.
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
