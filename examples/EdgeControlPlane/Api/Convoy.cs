namespace EdgeControlPlane;

/// <summary>Marks requests that can wait for a <see cref="Convoy"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class InConvoyAttribute : Attribute;

/// <summary>
/// Has requests that can wait go on together: so they take less processor time than one by one, and leave more to heartbeats.
/// A request that is alone goes on at once.
/// </summary>
public sealed class Convoy(TimeProvider time) : IMiddleware
{
    /// <summary>By the time of day, so that the convoys of all nodes leave together.</summary>
    public static readonly TimeSpan LeavesEvery = TimeSpan.FromMilliseconds(50);

    /// <summary>Requests that wait or work.</summary>
    int _present;

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.GetEndpoint()?.Metadata.GetMetadata<InConvoyAttribute>() is null ? next(context) : JoinAsync(context, next);

    async Task JoinAsync(HttpContext context, RequestDelegate next)
    {
        var isAlone = Interlocked.Increment(ref _present) == 1;
        try
        {
            if (!isAlone) await Task.Delay(LeavesEvery - TimeSpan.FromTicks(time.GetUtcNow().UtcTicks % LeavesEvery.Ticks), time);
            await next(context);
        }
        finally
        {
            Interlocked.Decrement(ref _present);
        }
    }
}
