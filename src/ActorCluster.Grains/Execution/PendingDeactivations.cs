using System.Collections.Concurrent;

namespace ActorCluster.Grains.Execution;

/// <summary>Tracks pending deactivation work, which activations run after they have ended. A stopping node waits for it.</summary>
sealed class PendingDeactivations
{
    readonly ConcurrentDictionary<Task, bool> _running = new();

    /// <summary>Tracks a task, which must not fail.</summary>
    public void Add(Task farewell)
    {
        _running[farewell] = true;
        farewell.ContinueWith(
            done => _running.TryRemove(done, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <summary>Waits until the activations have stopped and their deactivation work has completed, or until the timeout elapses.</summary>
    public async Task EndedAsync(IEnumerable<Task> stops, TimeSpan atMost, TimeProvider time)
    {
        await AllAsync().WaitAsync(atMost, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task AllAsync()
        {
            await Task.WhenAll(stops).ConfigureAwait(false);
            await Task.WhenAll(_running.Keys).ConfigureAwait(false);
        }
    }
}
