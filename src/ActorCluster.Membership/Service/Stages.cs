using Microsoft.Extensions.Logging;

namespace ActorCluster.Membership;

/// <summary>One stage of a node's startup, with the action that undoes it.</summary>
/// <param name="Name">The human-readable name of the component that the stage starts.</param>
/// <param name="Start">Starts the stage. It completes when the next stage can rely on this one.</param>
/// <param name="Stop">Stops the stage. It is called even if <paramref name="Start"/> failed partway.</param>
sealed record Stage(string Name, Func<Task> Start, Func<Task> Stop)
{
    public Stage(string name, Action start, Action stop)
        : this(name, start, Of(stop))
    {
    }

    public Stage(string name, Action start, Func<Task> stop)
        : this(name, Of(start), stop)
    {
    }

    /// <summary>
    /// Gets a value that indicates whether the earlier stages are left running if this stage does not stop in time, because it may still be using
    /// them.
    /// </summary>
    public bool KeepsGround { get; init; }

    static Func<Task> Of(Action step) => () =>
    {
        step();
        return Task.CompletedTask;
    };
}

/// <summary>Starts a node's stages in order and stops them in reverse order. Failures are logged with the name of the stage.</summary>
/// <param name="node">The name of the node.</param>
/// <param name="time">The time source for the shutdown timeout.</param>
/// <param name="logger">The logger for failures.</param>
sealed partial class Stages(string node, TimeProvider time, ILogger logger)
{
    readonly Stack<Stage> _started = new();

    /// <summary>
    /// Starts the stages in the given order and aborts on the first failure. <see cref="StopAsync"/> undoes the stages that were started.
    /// </summary>
    public async Task StartAsync(IEnumerable<Stage> stages, CancellationToken giveUp = default)
    {
        foreach (var stage in stages)
        {
            giveUp.ThrowIfCancellationRequested();
            _started.Push(stage);
            try
            {
                await Task.Run(stage.Start, CancellationToken.None).ConfigureAwait(false); // This may block on disk I/O indefinitely.
            }
            catch (Exception e) when (!giveUp.IsCancellationRequested)
            {
                LogNotStarted(node, stage.Name, e.Message);
                throw;
            }
        }
    }

    /// <summary>
    /// Stops all stages in reverse order. Each stage gets half of the remaining time, so a stage that hangs leaves time for the rest.
    /// </summary>
    /// <param name="longest">The overall timeout. A stage that hangs is abandoned.</param>
    public async Task StopAsync(TimeSpan longest)
    {
        var began = time.GetTimestamp();
        while (_started.TryPop(out var stage))
        {
            var left = (longest - time.GetElapsedTime(began)) / 2;
            if (!await TryStopAsync(stage, left > TimeSpan.Zero ? left : TimeSpan.Zero).ConfigureAwait(false) && stage.KeepsGround) return;
        }
    }

    /// <returns>False if the stage is still stopping.</returns>
    async Task<bool> TryStopAsync(Stage stage, TimeSpan patience)
    {
        var stopping = Task.Run(stage.Stop);
        try
        {
            await stopping.WaitAsync(patience, time).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!stopping.IsCompleted)
        {
            LogHangs(node, stage.Name, patience);
            return false;
        }
        catch (Exception e)
        {
            LogNotStopped(e, node, stage.Name); // The remaining stages must still be stopped. No acknowledged operation depends on a clean stop.
        }

        return true;
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Name} failed to start. Stage '{Stage}': {Reason}")]
    partial void LogNotStarted(string name, string stage, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: stage '{Stage}' did not stop within {Patience}; continuing the shutdown")]
    partial void LogHangs(string name, string stage, TimeSpan patience);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: stage '{Stage}' failed to stop; continuing with the next stage")]
    partial void LogNotStopped(Exception error, string name, string stage);
}
