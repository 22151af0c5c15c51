namespace ActorCluster.Grains.Turns;

/// <summary>
/// The context of scheduled code from its start or an await up to its next await. .NET resumes an await inline if its context is the current one,
/// and then hides the current scheduler. Each step therefore has a context of its own, and runs as a task.
/// </summary>
sealed class CodeStep(ScheduledCode code) : GrainContext
{
    /// <summary>How often a blocked step checks its deadline.</summary>
    const int WatchMs = 100;

    public override GrainContext Unscheduled => code.Context;

    /// <summary>Code that posts to its own step, as <see cref="Task.Yield"/> does, lets other work run first.</summary>
    public override void Post(SendOrPostCallback d, object? state) => code.Resume(d, state, yields: Current == this);

    public void RunAsTask(SendOrPostCallback callback, object? state)
    {
        var task = new Task(RunInContext, (this, callback, state), TaskCreationOptions.DenyChildAttach);
        task.RunSynchronously(code.Scheduler);

        // The outer context reports the exception of an async void method.
        if (task.IsFaulted) code.Context.Post(static task => ((Task)task!).GetAwaiter().GetResult(), task);

        static void RunInContext(object? packed)
        {
            var (step, callback, state) = ((CodeStep, SendOrPostCallback, object?))packed!;
            step.Run(callback, state);
        }
    }

    /// <summary>
    /// Has the call fail if it still blocks near its deadline while its own code waits to run. Locks and synchronous I/O come here too, and look the
    /// same as a wait for a task. So that code must not run here, in the middle of a statement, and the wait gets its time.
    /// </summary>
    public override int Wait(nint[] waitHandles, bool waitAll, int millisecondsTimeout)
    {
        var isInfinite = millisecondsTimeout == Timeout.Infinite;
        var leftMs = millisecondsTimeout;
        for (; isInfinite || leftMs > WatchMs; leftMs -= isInfinite ? 0 : WatchMs)
        {
            var result = base.Wait(waitHandles, waitAll, WatchMs);
            if (result != WaitHandle.WaitTimeout) return result;
            if (code.HasWaitingCode) Turn.Current?.NoteBlocked();
        }

        return base.Wait(waitHandles, waitAll, leftMs);
    }
}
