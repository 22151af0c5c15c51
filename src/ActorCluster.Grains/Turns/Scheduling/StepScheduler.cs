namespace ActorCluster.Grains.Turns;

/// <summary>Runs the tasks that a <see cref="CodeStep"/> starts, in the grain's context. This class is thread-safe.</summary>
sealed class StepScheduler(ScheduledCode code) : TaskScheduler
{
    public override int MaximumConcurrencyLevel => 1;

    protected override void QueueTask(Task task)
    {
        if (IsLongRunning(task)) new Thread(() => TryExecuteTask(task)) { IsBackground = true }.UnsafeStart();
        else code.Post(() => new CodeStep(code).Run(_ => TryExecuteTask(task), null));
    }

    /// <summary>Code that waits for a task which has not started may run it, because it has said where that happens.</summary>
    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        code.IsRunningHere && !IsLongRunning(task) && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => [];

    static bool IsLongRunning(Task task) => task.CreationOptions.HasFlag(TaskCreationOptions.LongRunning);
}
