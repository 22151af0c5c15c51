using System.Runtime.InteropServices;

namespace ActorCluster.Workflows;

/// <summary>Verifies that workflows can detect whether code awaits a task. .NET has no API for that, so they read a private field.</summary>
static class TaskContinuations
{
    /// <summary>Checks that a function which reads that field works on this version of .NET.</summary>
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
}
