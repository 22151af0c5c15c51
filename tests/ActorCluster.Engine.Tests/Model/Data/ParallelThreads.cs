namespace ActorCluster.Engine.Tests.Model.Data;

/// <summary>
/// Runs parts of a handler in parallel, as <c>Parallel.For</c> does, and makes them overlap while they load data. It joins the threads before it
/// returns, so the simulation stays deterministic.
/// </summary>
sealed class ParallelThreads
{
    /// <summary>The runtime may load under a lock, and then a second thread never arrives.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    [ThreadStatic]
    static ParallelThreads? _groupOfThread;

    readonly object _gate = new();
    int _arrived;

    public static T[] Run<T>(IReadOnlyList<Func<T>> bodies)
    {
        var group = new ParallelThreads();
        using var started = new Barrier(bodies.Count);
        // The thread pool might not run all bodies concurrently.
        Task<T>[] tasks = [.. bodies.Select(body => Task.Factory.StartNew(
            () => RunBody(body), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        return Task.WhenAll(tasks).GetAwaiter().GetResult();

        T RunBody(Func<T> body)
        {
            _groupOfThread = group;
            started.SignalAndWait();
            return body();
        }
    }

    /// <summary>Makes the first thread of a group that constructs a value wait for a second one. Other code does not wait.</summary>
    public static void Meet()
    {
        if (_groupOfThread is not { } group) return;
        _groupOfThread = null;
        lock (group._gate)
        {
            if (++group._arrived == 1) Monitor.Wait(group._gate, MaxWait);
            else Monitor.Pulse(group._gate);
        }
    }
}
