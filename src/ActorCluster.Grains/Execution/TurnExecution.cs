using System.Runtime.CompilerServices;
using Proto;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Follows an outermost call or a batch outside the mailbox, and is sent to the activation when its report is complete. It uses callbacks, so that
/// a handler that completes synchronously needs no task.
/// </summary>
/// <param name="subject">The <see cref="GrainTurnCall"/> or the <see cref="GrainBatch"/>.</param>
/// <param name="commits">Commits or confirms the turn.</param>
/// <param name="root">Sends the message.</param>
/// <param name="activation">The activation's actor.</param>
sealed class TurnExecution(object subject, GrainCommits commits, IRootContext root, PID activation) : IHandlerContinuation, IIgnoreDeadLetterLogging
{
    LazyTask<TurnReport> _report;

    public object Subject => subject;

    public bool IsFaulted => _report.IsFaulted;

    /// <summary>Gets the complete report. The actor thus rethrows a broken invariant, and its supervisor ends the activation.</summary>
    public TurnReport Report => _report.Value;

    public Task<TurnReport> WaitAsync() => _report.AsTask();

    /// <summary>Continues after the handler has ended. The log operation captures neither of the handler's contexts.</summary>
    public void HandlerEnded(GrainTurnCall call)
    {
        var (synchronization, execution) = (SynchronizationContext.Current, ExecutionContext.Capture());
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            commits.CommitOrConfirm(call, this);
        }
        catch (Exception e)
        {
            Finish(null, e);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(synchronization);
            if (execution is not null) ExecutionContext.Restore(execution);
        }
    }

    /// <summary>Finishes with the result of a task. If that is null, the execution continues in another way.</summary>
    public void FinishAfter(Task<TurnReport?> report) => FinishAfter(new ValueTask<TurnReport?>(report), null!, static (_, report) => report);

    /// <summary>Finishes when an operation on the log has ended.</summary>
    public void FinishAfter<T>(ValueTask<T> operation, TurnResult turn, Func<TurnResult, T, TurnReport?> reportOf)
    {
        var awaiter = operation.ConfigureAwait(false).GetAwaiter();
        if (awaiter.IsCompleted) Resume(awaiter, turn, reportOf);
        else awaiter.UnsafeOnCompleted(() => Resume(awaiter, turn, reportOf));
    }

    public void Finish(TurnReport? report, Exception? brokenInvariant = null)
    {
        if (_report.TrySet(report, brokenInvariant)) root.Send(activation, this);
    }

    void Resume<T>(ConfiguredValueTaskAwaitable<T>.ConfiguredValueTaskAwaiter awaiter, TurnResult turn, Func<TurnResult, T, TurnReport?> reportOf)
    {
        try
        {
            if (reportOf(turn, awaiter.GetResult()) is { } report) Finish(report);
        }
        catch (Exception e)
        {
            Finish(null, e);
        }
    }
}
