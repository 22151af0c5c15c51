using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Keeps thread pool threads available to the runtime while application code holds others up. The pool adds only about two threads per
/// second when it starves, and an election timeout is half a second. So this class raises the pool's minimum, and restores it afterward.
/// It also covers code that the scheduler does not see: <c>Task.Run</c>, <c>ConfigureAwait(false)</c> and plain actors.
/// Only the scheduler's monitor thread calls it.
/// </summary>
sealed partial class ThreadPoolReserve
{
    /// <summary>The most threads that are added to the application's minimum.</summary>
    const int MaxAdded = 1024;

    /// <summary>The minimum is restored after this many checks that found nothing held up.</summary>
    const int ChecksUntilRestored = 50;

    /// <summary>Work items that use this much processor time while none completes count as spinning.</summary>
    static readonly TimeSpan SpinningAfter = TimeSpan.FromMilliseconds(15);

    /// <summary>
    /// A stall begins after this many checks without progress. Shorter pauses are normal while code is compiled, and more threads would only
    /// slow the compiler down. During a stall, each check without progress adds threads.
    /// </summary>
    const int ChecksUntilStalled = 3;

    int _checksWithoutProgress;
    int _checksSinceStall = ChecksUntilRestored;
    long _completed;
    TimeSpan _processorTime;
    bool _hadPending;
    int _quietChecks;
    int _fewestBusy;
    int _original;
    int _raisedTo;
    bool _hasWarned;

    /// <summary>Adjusts the pool's minimum.</summary>
    /// <param name="heldUp">How many pool threads the handlers of grains may take while some of them hold threads up; otherwise 0.</param>
    /// <returns>Whether the minimum is raised or the pool has a backlog, so that the next check should come soon.</returns>
    public bool Check(int heldUp)
    {
        var (completed, hasPending) = (ThreadPool.CompletedWorkItemCount, ThreadPool.PendingWorkItemCount > 0);
        var madeNoProgress = hasPending && _hadPending && completed == _completed;
        (_completed, _hadPending) = (completed, hasPending);
        if (!madeNoProgress && hasPending) _processorTime = Environment.CpuUsage.TotalTime;
        _checksWithoutProgress = madeNoProgress ? _checksWithoutProgress + 1 : 0;
        var isSuspect = _checksWithoutProgress >= (_checksSinceStall <= 2 * ChecksUntilStalled ? 1 : ChecksUntilStalled);
        // A pool also makes no progress when other processes take the processors. More threads would make that worse.
        var isStalled = isSuspect && (Environment.CpuUsage.TotalTime - _processorTime >= SpinningAfter || HasIdleProcessors());
        _checksSinceStall = isStalled ? 0 : Math.Min(_checksSinceStall, ChecksUntilRestored) + 1;

        ThreadPool.GetMinThreads(out var minimum, out var completionPorts);
        // Any other value than the one that was set here is the application's own.
        if (minimum != _raisedTo) (_original, _raisedTo) = (minimum, 0);
        if (isStalled || heldUp > 0)
        {
            (_quietChecks, _fewestBusy) = (0, int.MaxValue);
            // The work items that take the place of blocked ones may block too, so a stall adds threads in proportion.
            var taken = Math.Max(heldUp, isStalled ? BusyThreads() * 3 / 2 : 0);
            var needed = Math.Min(taken + (2 * Environment.ProcessorCount), _original + MaxAdded);
            if (needed > minimum) Raise(needed, completionPorts);
        }
        else if (_raisedTo > 0)
        {
            _fewestBusy = Math.Min(_fewestBusy, BusyThreads());
            if (++_quietChecks >= ChecksUntilRestored) Restore(completionPorts);
        }

        return _raisedTo > 0 || hasPending;
    }

    /// <summary>Whether the process has fewer runnable threads than processors, apart from the thread that checks.</summary>
    static bool HasIdleProcessors()
    {
        using var process = Process.GetCurrentProcess();
        var runnable = process.Threads.Cast<ProcessThread>()
            .Count(thread => thread.ThreadState is System.Diagnostics.ThreadState.Running or System.Diagnostics.ThreadState.Ready);
        return runnable - 1 < Environment.ProcessorCount;
    }

    static int BusyThreads()
    {
        ThreadPool.GetMaxThreads(out var maximum, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        return maximum - available;
    }

    /// <summary>
    /// Restores the minimum, and takes back the threads that were added. A lower minimum alone leaves the number of threads that the pool uses
    /// where it is, and they then compete for the processors. Only a lower maximum reduces it (<c>PortableThreadPool.SetMaxThreads</c>).
    /// Threads that were busy at every check may still be blocked, so they keep their replacements.
    /// </summary>
    void Restore(int completionPorts)
    {
        ThreadPool.SetMinThreads(_original, completionPorts);
        _raisedTo = 0;
        ThreadPool.GetMaxThreads(out var maximum, out var maximumPorts);
        var needed = _fewestBusy + Math.Max(_original, Environment.ProcessorCount);
        if (needed < maximum && ThreadPool.SetMaxThreads(needed, maximumPorts)) ThreadPool.SetMaxThreads(maximum, maximumPorts);
    }

    void Raise(int minimum, int completionPorts)
    {
        if (ThreadPool.SetMinThreads(minimum, completionPorts))
        {
            _raisedTo = minimum;
        }
        else if (!_hasWarned)
        {
            _hasWarned = true;
            LogCannotRaise(Proto.Log.CreateLogger("ActorCluster.Grains"), minimum);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Application code holds up thread pool threads, and the pool's minimum cannot be raised to {Minimum} because the runtime "
            + "configuration fixes MinThreads or MaxThreads. Partitions may lose their leaders")]
    static partial void LogCannotRaise(ILogger logger, int minimum);
}
