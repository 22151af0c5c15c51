namespace ActorCluster.Raft;

/// <summary>Measures how long work waits for a thread of the pool. A single group that is blocked does not affect the result.</summary>
sealed class QueueDelay(TimeProvider time) : IThreadPoolWorkItem
{
    volatile bool _isQueued;
    long _queuedAt;

    /// <summary>Returns how long the last probe has waited so far, or zero and queues the next one. Only one thread may call it at a time.</summary>
    public TimeSpan Measure(long now)
    {
        if (_isQueued) return time.GetElapsedTime(_queuedAt, now);

        // A probe would only wake a thread of an idle node.
        if (ThreadPool.PendingWorkItemCount == 0) return TimeSpan.Zero;
        (_queuedAt, _isQueued) = (now, true);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        return TimeSpan.Zero;
    }

    void IThreadPoolWorkItem.Execute() => _isQueued = false;
}
