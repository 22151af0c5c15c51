namespace ActorCluster.Grains.Turns;

/// <summary>
/// The context of scheduled code from its start or an await up to its next await. .NET resumes an await inline if its context is the current one,
/// and then hides the current scheduler. Each step therefore has a context of its own, and runs as a task.
/// </summary>
sealed class CodeStep(ScheduledCode code) : GrainContext
{
    readonly StepScheduler _scheduler = new(code);

    public override GrainContext Unscheduled => code.Context;

    /// <summary>Code that posts to its own step, as <see cref="Task.Yield"/> does, lets other work run first.</summary>
    public override void Post(SendOrPostCallback d, object? state) => code.Resume(d, state, yields: Current == this);

    public void RunAsTask(SendOrPostCallback callback, object? state)
    {
        var task = new Task(() => Run(callback, state), TaskCreationOptions.DenyChildAttach);
        task.RunSynchronously(_scheduler);

        // The outer context reports the exception of an async void method.
        if (task.IsFaulted) code.Context.Post(_ => task.GetAwaiter().GetResult(), null);
    }

    /// <summary>Runs the tasks that this step has started while it blocks, because it may be waiting for them.</summary>
    public override int Wait(nint[] waitHandles, bool waitAll, int millisecondsTimeout)
    {
        var isInfinite = millisecondsTimeout == Timeout.Infinite;
        for (var leftMs = millisecondsTimeout; isInfinite || leftMs > 0; leftMs -= isInfinite ? 0 : BlockedAfterMs)
        {
            var result = base.Wait(waitHandles, waitAll, isInfinite ? BlockedAfterMs : Math.Min(leftMs, BlockedAfterMs));
            if (result != WaitHandle.WaitTimeout) return result;
            EndSlice();
            _scheduler.RunQueued();
        }

        return base.Wait(waitHandles, waitAll, 0);
    }
}
