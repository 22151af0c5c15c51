using System.Runtime.CompilerServices;

namespace ActorCluster.Grains.Execution;

/// <summary>Decides on which threads application code runs. A simulation, which has one thread, provides its own.</summary>
/// <param name="Schedule">Queues application code, which never runs in a mailbox.</param>
/// <param name="Watch">Receives a task for each running call, so that a simulation can detect a handler that awaits real work.</param>
sealed record CodeScheduler(Action<Action> Schedule, Action<Task>? Watch = null)
{
    public static CodeScheduler ThreadPool { get; } = new(GrainScheduler.Shared.Schedule)
    {
        Continuations = TaskCreationOptions.RunContinuationsAsynchronously,
        ScheduleBackground = GrainScheduler.Background.Schedule,
        IsBehind = static () => GrainScheduler.Shared.IsBehind,
        PausedMs = static () => GrainScheduler.PausedMs,
    };

    /// <summary>Gets the action that queues background work.</summary>
    public Action<Action> ScheduleBackground { get => field ?? Schedule; private init; }

    /// <summary>Gets the function that returns whether application code has to wait long for a thread.</summary>
    public Func<bool> IsBehind { get; init; } = static () => false;

    /// <summary>Gets the function that returns for how long the whole process has been paused since it started, in milliseconds.</summary>
    public Func<long> PausedMs { get; init; } = static () => 0;

    /// <summary>Gets the options of a task whose continuations must leave the thread that completes it, if there are other threads.</summary>
    public TaskCreationOptions Continuations { get; private init; }

    /// <summary>Gets whether there are other threads, which a simulation lacks.</summary>
    public bool HasThreads => Continuations != TaskCreationOptions.None;

    /// <summary>Leaves a mailbox or a replica's thread, before application code or slow work continues.</summary>
    public ConfiguredTaskAwaitable YieldAsync() => Task.CompletedTask.ConfigureAwait(HasThreads ? ConfigureAwaitOptions.ForceYielding : default);
}
