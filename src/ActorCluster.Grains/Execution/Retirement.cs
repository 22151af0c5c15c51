namespace ActorCluster.Grains.Execution;

/// <summary>Ends an activation after the calls that have started, and decides which new calls it still serves. It runs in the mailbox.</summary>
sealed class Retirement(CallDispatcher calls, Retire request)
{
    /// <summary>How long new calls wait for reads. A read may depend on one of them, for example by waiting behind its caller.</summary>
    static readonly TimeSpan HoldTime = TimeSpan.FromSeconds(1);

    bool _hasTimer;
    bool _isOverdue;

    /// <summary>Gets whether the grain itself has requested it, so that no caller waits for it.</summary>
    public bool IsVoluntary => request.Why == DeactivationReason.Requested;

    /// <summary>Gets whether new calls wait for the next activation. While reentrant calls are in progress, any of them may be needed here.</summary>
    public bool HoldsCalls => calls.Scheduler.Interleaved is null && !IsPostponed;

    /// <summary>Gets whether read-only calls delay the end, which would otherwise make them call other grains again.</summary>
    bool AwaitsReads => IsVoluntary && calls.Scheduler.HasReads;

    bool IsPostponed => AwaitsReads && _isOverdue;

    public bool IsCallbackOfRead(Waiter waiter) => AwaitsReads && waiter is Invocation call && calls.Scheduler.ParentOf(call) is not null;

    /// <summary>Returns whether a reentrant call starts, because a call in progress may wait for it or be queued behind its caller.</summary>
    public bool AdmitsReentrant(Invocation call) =>
        IsPostponed || calls.Scheduler.ParentOf(call) is not null || (IsVoluntary && call.HasChain && !HoldsCalls);

    /// <summary>Ends the activation unless calls are in progress. It must not have a writer.</summary>
    public void Advance()
    {
        if (!HoldsCalls) return;
        if (!AwaitsReads) calls.Actor.End(request.Why, request.Reason);
        else if (!_hasTimer) StartTimer();
    }

    void StartTimer()
    {
        _hasTimer = true;
        calls.PostAfter(HoldTime, () =>
        {
            _isOverdue = true;
            calls.Continue();
        });
    }
}
