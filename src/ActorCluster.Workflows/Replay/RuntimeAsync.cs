namespace ActorCluster;

/// <summary>
/// With runtime async, .NET 11 resumes an await through the thread pool if an ordinary method or property has returned the task, and the task does
/// not run that continuation inline. A semaphore never does, and no task does for a second awaiter. Replays and simulations cannot distinguish
/// this from work on another thread, so their errors name it as a cause. ActorCluster.Simulation compiles this file too.
/// </summary>
static class RuntimeAsync
{
    /// <summary>Gets the text to append to such an error. It is empty on .NET 10.</summary>
    public static string Advice => Environment.Version.Major < 11
        ? ""
        : ". With runtime async, awaiting a semaphore, a shared task or a canceled delay also leaves the thread; "
            + "wrap the task, as in await new ValueTask(semaphore.WaitAsync()), or compile without runtime async";
}
