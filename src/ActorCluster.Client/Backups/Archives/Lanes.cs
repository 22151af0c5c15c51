using System.Collections.Concurrent;

namespace ActorCluster.Client.Backups;

/// <summary>Works on items with bounded concurrency. Unlike <see cref="Parallel"/>, it starts no thread, so a simulation can run it.</summary>
static class Lanes
{
    /// <summary>Runs a function for each item. After a failure, it starts no further item, and waits for those that have started.</summary>
    public static async Task ForEachAsync<T>(IEnumerable<T> items, int lanes, Func<T, Task> work)
    {
        var queue = new ConcurrentQueue<T>(items);
        await Task.WhenAll(Enumerable.Range(0, Math.Min(lanes, queue.Count)).Select(_ => RunLaneAsync()));

        async Task RunLaneAsync()
        {
            try
            {
                while (queue.TryDequeue(out var item)) await work(item);
            }
            finally
            {
                queue.Clear();
            }
        }
    }
}
