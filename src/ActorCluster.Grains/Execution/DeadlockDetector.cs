using ActorCluster.Grains.Model;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Fails a call that is in a cycle with the call that blocks it. One timer serves all blocked calls of an activation, and a search starts only if the
/// same call blocks them from one check to the next.
/// </summary>
sealed class DeadlockDetector(CallDispatcher calls)
{
    Invocation? Blocker => calls.Scheduler.Stack?.Innermost;

    /// <summary>Returns a running detector.</summary>
    public static DeadlockDetector Start(CallDispatcher calls)
    {
        var detector = new DeadlockDetector(calls);
        detector.CheckLater();
        return detector;
    }

    void CheckLater()
    {
        var before = Blocker;
        calls.PostAfter(TimeSpan.FromMilliseconds(GrainLimits.DeadlockCheckMs), () => Check(before));
    }

    void Check(Invocation? before)
    {
        var blocked = WaitForGraph.BlockedIn(calls, Blocker?.Turn.Number).ToList();
        if (blocked.Count == 0) calls.Deadlocks = null;
        else if (before is not null && before == Blocker && IsAboutToTimeOut()) _ = SearchAsync(before.Turn, blocked);
        else CheckLater();
    }

    /// <summary>
    /// The runtime cannot see whether a turn awaits a call that it has started, so an earlier search could fail a call that would have succeeded.
    /// </summary>
    bool IsAboutToTimeOut()
    {
        var outermost = calls.Scheduler.Writer?.Calls.FirstOrDefault() ?? Blocker;
        return calls.Services.NowMs >= outermost?.FirstDeadlineMs - (3 * GrainLimits.DeadlockCheckMs);
    }

    async Task SearchAsync(Turn blocker, List<Invocation> blocked)
    {
        var search = new CycleSearch(blocker.Reference, blocked.ConvertAll(WaitForGraph.ChainOf));
        await calls.Services.WaitForGraph.RunAsync(search, () => blocker.IsRunning).ConfigureAwait(false);
        calls.Post(() =>
        {
            if (search.Found is not { } cycle || !blocker.IsRunning)
            {
                CheckLater();
                return;
            }

            Fail(blocked[cycle.Victim], cycle, blocker);
            Check(Blocker);
        });
    }

    void Fail(Invocation victim, WaitCycle cycle, Turn blocker)
    {
        if (victim.Position is null && victim.Segments is null) return;
        var failure = Failures.NotExecuted(
            ErrorCode.Deadlock,
            $"deadlock: these grains wait for one another: {string.Join(" -> ", cycle.Turns.Select(CycleSearch.NameOf))}; " +
            $"mark {blocker.Request.Handler.Key} with [Reentrant], or make one of the calls with Send");
        calls.Services.FaultLog.Stopped(calls.Activation.Kind, calls.Activation.Identity, victim.Method, failure);
        calls.Interleaving.Interrupt(victim, failure);
    }
}
