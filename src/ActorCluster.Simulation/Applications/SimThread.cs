namespace ActorCluster.Simulation.Applications;

/// <summary>The one thread that runs the grain code of a simulated process. Code takes no time unless it calls <see cref="Compute"/>.</summary>
/// <param name="world">The simulation.</param>
/// <param name="after">Schedules an action in the process.</param>
sealed class SimThread(SimWorld world, Action<long, Action> after)
{
    readonly Queue<(Action Code, long QueuedMicros)> _queue = new();
    long _busyUntilMicros;

    /// <summary>Gets how long the oldest code has waited for the thread, in microseconds.</summary>
    public long WaitMicros => _queue.TryPeek(out var oldest) ? world.NowMicros - oldest.QueuedMicros : 0;

    /// <summary>Keeps the thread busy for a time after the running code has returned.</summary>
    public void Compute(long micros) => _busyUntilMicros = Math.Max(_busyUntilMicros, world.NowMicros) + micros;

    public void Run(Action code)
    {
        if (_queue.Count == 0 && world.NowMicros >= _busyUntilMicros)
        {
            code();
            return;
        }

        _queue.Enqueue((code, world.NowMicros));
        if (_queue.Count == 1) RunNextLater();
    }

    void RunNextLater() => after(Math.Max(0, _busyUntilMicros - world.NowMicros), () =>
    {
        _queue.Peek().Code();
        _queue.Dequeue();
        if (_queue.Count > 0) RunNextLater();
    });
}
