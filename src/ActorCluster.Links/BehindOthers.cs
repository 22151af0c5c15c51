using System.Runtime.CompilerServices;

namespace ActorCluster.Links;

/// <summary>
/// Resumes on the thread pool, after the queued work. Unlike <see cref="Task.Yield"/>, it ignores the current context. One method at a time may
/// await it, any number of times.
/// </summary>
sealed class BehindOthers : ICriticalNotifyCompletion, IThreadPoolWorkItem
{
    Action? _continuation;

    public bool IsCompleted => false;

    public BehindOthers GetAwaiter() => this;

    public void GetResult()
    {
    }

    public void OnCompleted(Action continuation) => ThreadPool.QueueUserWorkItem(static resume => resume(), continuation, preferLocal: false);

    public void UnsafeOnCompleted(Action continuation)
    {
        _continuation = continuation;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute() => _continuation!();
}
