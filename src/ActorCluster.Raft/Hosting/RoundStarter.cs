namespace ActorCluster.Raft;

/// <summary>
/// Starts the rounds of a node's groups together, after the work that is already runnable. That work is likely to add requests, and rounds that
/// start together share network frames and syncs. Nothing waits while a processor is idle. This class is thread-safe.
/// </summary>
sealed class RoundStarter : IThreadPoolWorkItem
{
    /// <summary>The maximum number of times that the rounds yield to other work.</summary>
    public const int MaxYields = 12;

    readonly Lock _gate = new();
    List<Action> _starts = [];
    int _yields;

    /// <summary>Gets the function that returns whether work waits for a thread.</summary>
    public Func<bool> IsBusy { get; init; } = static () => ThreadPool.PendingWorkItemCount > 0;

    /// <summary>Gets the action that queues a work item behind the runnable work.</summary>
    public Action<IThreadPoolWorkItem> QueueBehindOthers { get; init; } = static work => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>Schedules the start of a round. The action must not block or throw.</summary>
    public void Schedule(Action start)
    {
        lock (_gate)
        {
            _starts.Add(start);
            if (_starts.Count > 1) return;
            _yields = 0;
        }

        QueueBehindOthers(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (_yields++ < MaxYields && IsBusy())
        {
            QueueBehindOthers(this);
            return;
        }

        List<Action> starts;
        lock (_gate) (starts, _starts) = (_starts, []);
        foreach (var start in starts) start();
    }
}
