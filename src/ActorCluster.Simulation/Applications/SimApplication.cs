using ActorCluster.Simulation.Grains;

namespace ActorCluster.Simulation.Applications;

/// <summary>One process of a simulated application node. Unlike a member, it never starts again.</summary>
/// <param name="world">The simulation.</param>
/// <param name="endpoint">Its number in the network.</param>
sealed class SimApplication(SimWorld world, int endpoint)
{
    readonly Queue<Action> _deferred = new();
    long? _pausedAtMicros;

    public int Endpoint => endpoint;

    public bool IsUp { get; private set; } = true;

    /// <summary>Gets or sets whether it has begun to stop gracefully.</summary>
    public bool IsStopping { get; set; }

    /// <summary>Gets or sets why its application is not ready, or null.</summary>
    public string? WhyUnready { get; set; }

    /// <summary>Gets or sets how long its grain code waits for a thread, in microseconds.</summary>
    public long LagMicros { get; set; }

    public SimThread Thread => field ??= new(world, After);

    /// <summary>Gets for how long it has been paused in total, in microseconds.</summary>
    public long PausedMicros { get; private set; }

    public GrainNode Node { get; set; } = null!;

    /// <summary>Schedules an action that runs only if the process is still alive. A paused process runs it when it resumes.</summary>
    public void After(long micros, Action action) => world.After(micros, () =>
    {
        if (!IsUp) return;
        if (_pausedAtMicros is not null) _deferred.Enqueue(action);
        else action();
    });

    public void Pause() => _pausedAtMicros ??= world.NowMicros;

    public void Resume()
    {
        PausedMicros += world.NowMicros - _pausedAtMicros ?? 0;
        _pausedAtMicros = null;
        while (_deferred.TryDequeue(out var action)) After(0, action);
    }

    public void End()
    {
        IsUp = false;
        Node.Dispose();
    }
}
