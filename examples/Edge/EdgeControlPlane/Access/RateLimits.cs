using System.Globalization;
using System.Threading.RateLimiting;

namespace EdgeControlPlane;

/// <summary>
/// Limits each API key's requests per minute on each control plane node, and reports the budget in <c>X-RateLimit-Limit</c> and
/// <c>X-RateLimit-Remaining</c>.
/// </summary>
public sealed class RateLimits : IDisposable
{
    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    readonly PartitionedRateLimiter<HttpContext> _limits = PartitionedRateLimiter.Create<HttpContext, string>(http =>
        RateLimitPartition.GetFixedWindowLimiter(http.User.Identity!.Name!, _ => new() { PermitLimit = LimitOf(http)!.Value, Window = Window }));

    public Task LimitAsync(HttpContext http, RequestDelegate next) => LimitOf(http) is not { } limit || Admits(http, limit)
        ? next(http)
        : Task.CompletedTask;

    public void Dispose() => _limits.Dispose();

    /// <returns>False if the request was rejected and its response is already set.</returns>
    bool Admits(HttpContext http, int limit)
    {
        using var lease = _limits.AttemptAcquire(http);
        http.Response.Headers["X-RateLimit-Limit"] = limit.ToString(CultureInfo.InvariantCulture);
        http.Response.Headers["X-RateLimit-Remaining"] = $"{_limits.GetStatistics(http)?.CurrentAvailablePermits ?? 0}";
        if (lease.IsAcquired) return true;
        if (lease.TryGetMetadata(MetadataName.RetryAfter, out var after)) http.Response.Headers.RetryAfter = $"{Math.Ceiling(after.TotalSeconds)}";
        http.Response.StatusCode = StatusCodes.Status429TooManyRequests;
        return false;
    }

    static int? LimitOf(HttpContext http) =>
        int.TryParse(http.User.FindFirst(BearerHandler.PerMinute)?.Value, CultureInfo.InvariantCulture, out var limit) ? limit : null;
}
