using System.Runtime.CompilerServices;

namespace ActorCluster.Links;

/// <summary>Resumes on the thread pool, after the queued work. Unlike <see cref="Task.Yield"/>, it ignores the current context.</summary>
readonly struct BehindOthers : ICriticalNotifyCompletion
{
    public bool IsCompleted => false;

    public BehindOthers GetAwaiter() => this;

    public void GetResult()
    {
    }

    public void OnCompleted(Action continuation) => ThreadPool.QueueUserWorkItem(static resume => resume(), continuation, preferLocal: false);

    public void UnsafeOnCompleted(Action continuation) =>
        ThreadPool.UnsafeQueueUserWorkItem(static resume => resume(), continuation, preferLocal: false);
}
