using System.Collections.Concurrent;

namespace ActorCluster.Grains.Turns;

/// <summary>Runs the tasks that one <see cref="CodeStep"/> starts, in the grain's context. This class is thread-safe.</summary>
sealed class StepScheduler(ScheduledCode code) : TaskScheduler
{
    /// <summary>Most steps start no task.</summary>
    ConcurrentQueue<Task>? _queued;

    public override int MaximumConcurrencyLevel => 1;

    /// <summary>Runs the queued tasks on this thread, which must be the step's.</summary>
    public void RunQueued()
    {
        while (_queued is { IsEmpty: false }) RunNext();
    }

    protected override void QueueTask(Task task)
    {
        if (IsLongRunning(task))
        {
            new Thread(() => TryExecuteTask(task)) { IsBackground = true }.UnsafeStart();
            return;
        }

        LazyInitializer.EnsureInitialized(ref _queued).Enqueue(task);
        code.Post(RunNext);
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        code.IsRunningHere && !IsLongRunning(task) && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => _queued?.ToArray() ?? [];

    static bool IsLongRunning(Task task) => task.CreationOptions.HasFlag(TaskCreationOptions.LongRunning);

    /// <summary>The task has a context of its own, so it does not let its siblings run while it blocks.</summary>
    void RunNext()
    {
        if (_queued!.TryDequeue(out var task)) new CodeStep(code).Run(_ => TryExecuteTask(task), null);
    }
}
