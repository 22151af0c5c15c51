namespace EdgeControlPlane;

/// <summary>Marks endpoints whose requests <see cref="RequestBatcher"/> may delay in order to batch them.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class BatchedAttribute : Attribute;

/// <summary>
/// Middleware that releases deferrable requests in batches. A batch uses less CPU than the same requests one by one, which leaves more for
/// heartbeats. A request that is the only one in progress is not delayed.
/// </summary>
public sealed class RequestBatcher(TimeProvider time) : IMiddleware
{
    /// <summary>The batch interval, aligned to the wall clock so that all nodes release their batches together.</summary>
    public static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The number of requests that are waiting or running.</summary>
    int _present;

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.GetEndpoint()?.Metadata.GetMetadata<BatchedAttribute>() is null ? next(context) : JoinAsync(context, next);

    async Task JoinAsync(HttpContext context, RequestDelegate next)
    {
        var isAlone = Interlocked.Increment(ref _present) == 1;
        try
        {
            if (!isAlone) await Task.Delay(BatchInterval - TimeSpan.FromTicks(time.GetUtcNow().UtcTicks % BatchInterval.Ticks), time);
            await next(context);
        }
        finally
        {
            Interlocked.Decrement(ref _present);
        }
    }
}
