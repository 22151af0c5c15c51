using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>Makes the sender of a rejected nested call wait until it may send that call again.</summary>
static class ResendWaits
{
    /// <summary>How long an idle run gets to make the call that has a slot, because a parallel branch may await something else first.</summary>
    static readonly TimeSpan MaxIdleTime = TimeSpan.FromMilliseconds(500);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns whether a call must be sent again after a failure, which may take a wait and may change its slot or ID.</summary>
    public static Task<bool> MustResendAsync(NestedCall call, Failure failure, TimeProvider time, CancellationToken ct) =>
        failure.WouldRepeat ? WaitForSlotAsync(call, failure, time, ct) : WaitForCapacityAsync(call, failure, time, ct);

    static async Task<bool> WaitForSlotAsync(NestedCall call, Failure rejection, TimeProvider time, CancellationToken ct)
    {
        if (CallPath.InsteadOf(call.Request, rejection.EarlierCall) is not { } earlier) return false;
        var run = call.Run;
        run.Suspend(call);
        try
        {
            var idle = TimeSpan.Zero;
            while (idle < MaxIdleTime && run.Divergence is null && !ct.IsCancellationRequested)
            {
                if (run.TryReassign(call, earlier.Request, earlier.Values)) return true;
                await Task.Delay(PollInterval, time, CancellationToken.None).ConfigureAwait(false);
                idle = run.HasActiveCalls ? TimeSpan.Zero : idle + PollInterval;
            }

            return false;
        }
        finally
        {
            run.Resume(call);
        }
    }

    static async Task<bool> WaitForCapacityAsync(NestedCall call, Failure failure, TimeProvider time, CancellationToken ct)
    {
        if (HandlerRetries.PauseMsOf(call, failure) is not { } pauseMs) return false;
        call.WaitedMs += pauseMs;
        await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), time, CancellationToken.None).ConfigureAwait(false);
        return !ct.IsCancellationRequested;
    }
}
