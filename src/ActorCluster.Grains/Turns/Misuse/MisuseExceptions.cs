using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Keeps the exceptions that report the misuse of a grain from terminating the process, if they escape from a timer callback, a thread or an
/// <c>async void</c> method. Any other unhandled exception still terminates it. This class is thread-safe.
/// </summary>
static class MisuseExceptions
{
    static readonly ConditionalWeakTable<Exception, object?> Known = [];

    /// <summary>A process has only one handler, so it is left to the application until a grain is misused.</summary>
    static readonly Lazy<bool> IsHandlerSet = new(TrySetHandler);

    /// <summary>Gets whether such an exception is harmless anywhere. It is not if the application has set its own handler.</summary>
    public static bool AreHandled => IsHandlerSet.Value;

    /// <summary>Marks an exception that has been reported, and returns it.</summary>
    public static Exception Mark(Exception error)
    {
        if (AreHandled) Known.AddOrUpdate(error, null);
        return error;
    }

    static bool TrySetHandler()
    {
        try
        {
            ExceptionHandling.SetUnhandledExceptionHandler(IsKnown);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>A cancellation token, a blocking wait and reflection wrap the exceptions of the code that they run.</summary>
    static bool IsKnown(Exception error) => Known.TryGetValue(error, out _)
        || (error is AggregateException { InnerExceptions: [_, ..] all } ? all.All(IsKnown) : error.InnerException is { } inner && IsKnown(inner));
}
