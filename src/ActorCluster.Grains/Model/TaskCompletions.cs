namespace ActorCluster.Grains.Model;

static class TaskCompletions
{
    /// <summary>Gives one of several waiters its own task. Otherwise, all but the first continue on the thread pool, outside a simulation.</summary>
    public static Task<T> JoinAsync<T>(this Task<T> shared) =>
        shared.ContinueWith(static done => done.Result, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <inheritdoc cref="JoinAsync{T}"/>
    public static Task JoinAsync(this Task shared) =>
        shared.ContinueWith(static done => done, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)
            .Unwrap();

    /// <summary>Completes a task so that its continuations run immediately, and do not capture the current context.</summary>
    public static void CompleteWithoutContext<T>(this TaskCompletionSource<T> source, T result, Exception? error = null)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            if (error is null) source.TrySetResult(result);
            else source.TrySetException(error);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
