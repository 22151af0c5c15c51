using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Turns;

/// <summary>A synchronization context in which a grain's code runs. A slice is the code that runs until it awaits or returns.</summary>
abstract class GrainContext : SynchronizationContext
{
    /// <summary>A thread that waits for this long is assumed to wait for one of its own grain calls, and not for a contended lock.</summary>
    protected const int BlockedAfterMs = 20;

    [ThreadStatic]
    static Queue<TaskCompletionSource<bool>>? _afterSlice;

    protected GrainContext() => SetWaitNotificationRequired();

    /// <summary>Gets this context, or the one in which its <see cref="ScheduledCode"/> runs.</summary>
    public virtual GrainContext Unscheduled => this;

    /// <summary>Waits until the slice that runs on this thread has ended or blocks.</summary>
    public static Task SliceEndedAsync()
    {
        if (Current is not GrainContext) return Task.CompletedTask;
        var ended = new TaskCompletionSource<bool>();
        (_afterSlice ??= new()).Enqueue(ended);
        return ended.Task;
    }

    public static void EndSlice()
    {
        while (_afterSlice is { Count: > 0 } waiting) waiting.Dequeue().CompleteWithoutContext(true);
    }

    /// <summary>Is called when code in this context blocks, as it does in <see cref="Task.Wait()"/>.</summary>
    public override int Wait(nint[] waitHandles, bool waitAll, int millisecondsTimeout)
    {
        if (_afterSlice is not { Count: > 0 } || millisecondsTimeout == 0) return base.Wait(waitHandles, waitAll, millisecondsTimeout);
        var isInfinite = millisecondsTimeout == Timeout.Infinite;
        var firstMs = isInfinite ? BlockedAfterMs : Math.Min(millisecondsTimeout, BlockedAfterMs);
        var result = base.Wait(waitHandles, waitAll, firstMs);
        if (result != WaitHandle.WaitTimeout) return result;
        EndSlice();
        return base.Wait(waitHandles, waitAll, isInfinite ? Timeout.Infinite : millisecondsTimeout - firstMs);
    }

    public override void Send(SendOrPostCallback d, object? state) =>
        throw new NotSupportedException("A grain's code cannot be invoked synchronously from another thread.");

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Runs code immediately, with this as the current context.</summary>
    public void Run(SendOrPostCallback code, object? state)
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            code(state);
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }
}
