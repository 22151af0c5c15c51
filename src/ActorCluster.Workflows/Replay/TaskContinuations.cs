using System.Collections;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorCluster.Workflows;

/// <summary>Detects whether code awaits a task. .NET has no API for that, so this reads a private field, which a host verifies.</summary>
static class TaskContinuations
{
    /// <summary><see cref="Task.WhenAny(Task[])"/> removes its continuation from the tasks that lose.</summary>
    public static bool IsAwaited(Task task) =>
        ContinuationOf(task) is IList several ? several.OfType<object>().Any() : ContinuationOf(task) is not null;

    /// <summary>Checks that a function such as <see cref="IsAwaited"/> works on this version of .NET.</summary>
    /// <exception cref="PlatformNotSupportedException">The field is missing, or has another meaning.</exception>
    public static void Verify(Func<Task, bool> isAwaited)
    {
        try
        {
            if (!RecognizesLostRace(isAwaited)) throw Unsupported(cause: null);
        }
        catch (MissingFieldException e)
        {
            throw Unsupported(e);
        }
    }

    static bool RecognizesLostRace(Func<Task, bool> isAwaited)
    {
        var loser = new TaskCompletionSource();
        var winner = new TaskCompletionSource();
        if (isAwaited(loser.Task)) return false;
        _ = Task.WhenAny(loser.Task, winner.Task);
        if (!isAwaited(loser.Task)) return false;
        winner.SetResult();
        return !isAwaited(loser.Task);
    }

    static PlatformNotSupportedException Unsupported(Exception? cause) => new(
        $"Workflows cannot run on {RuntimeInformation.FrameworkDescription}, because they cannot detect there which wait has lost a Task.WhenAny. "
        + "Update ActorCluster.Workflows, or run on .NET 10.",
        cause);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_continuationObject")]
    static extern ref object? ContinuationOf(Task task);
}
