using ActorCluster.Calls;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Calls that run one after the other in a single work item and share one commit.
/// Invariant: nothing that depends on one of its turns leaves the activation before the whole batch has committed.
/// </summary>
sealed class GrainBatch(IReadOnlyList<GrainTurnCall> calls, GrainTurns turns, GrainHost.Shared shared)
{
    readonly TurnBatch _turns = new(turns.Grain.Committed);
    readonly TaskCompletionSource<TurnBatch?> _result = new();
    readonly bool _defersVerification = shared.BatchExclusions.MayDefer(turns.Grain.Kind);
    volatile Phase _phase;
    volatile GrainTurnCall? _running;
    (IUnverifiedState State, object KeptAlive)? _unverified;
    int _hasHeldRequests;

    enum Phase
    {
        Running,

        /// <summary>Its turns have run, and its log entry may be in flight.</summary>
        Complete,

        /// <summary>None of its turns is ever proposed.</summary>
        Discarded,
    }

    public IReadOnlyList<GrainTurnCall> Calls => calls;

    /// <summary>The version of the state that it began from.</summary>
    public ulong Seen { get; } = turns.Version;

    /// <summary>Completes with its turns, or with null if it was discarded. The task completes without a synchronization context.</summary>
    public Task<TurnBatch?> Result => _result.Task;

    /// <summary>Reports when the batch has been committed or confirmed.</summary>
    public TurnExecution? Execution { get; set; }

    /// <summary>The hold on the requests of its turns. The actor and the context may both be the first to need it.</summary>
    RequestHold Hold => LazyInitializer.EnsureInitialized(ref field, () => new RequestHold(WatchForBlocking, shared.Background));

    /// <summary>Runs the turns, from within the activation's context. The calls that it does not reach keep waiting.</summary>
    public void Run()
    {
        try
        {
            var (hold, endsMs) = (Hold, shared.NowMs + GrainLimits.BatchMs);
            foreach (var call in calls)
            {
                if (call.TryMove(CallPhase.Queued, CallPhase.Running)) RunTurn(_running = call, hold);
                if (_phase != Phase.Running || _turns.IsFull || shared.NowMs >= endsMs) break;
            }

            Verify(isIntact: true);
            _result.CompleteWithoutContext(TryMove(Phase.Complete) ? _turns : null);
        }
        catch (Exception e)
        {
            // The actor rethrows it, and its supervisor ends the activation.
            _result.CompleteWithoutContext(null, e);
        }
    }

    /// <summary>Keeps the batch from being proposed, and rejects its requests. This is safe from any thread.</summary>
    /// <returns>False if its log entry may be in flight already.</returns>
    public bool TryDiscard()
    {
        if (TryMove(Phase.Discarded)) Hold.Release(isCommitted: false);
        return _phase == Phase.Discarded;
    }

    /// <summary>Releases the requests that wait for the batch, and returns the result of each call that has one.</summary>
    /// <param name="failure">Why the batch was not committed, or null.</param>
    public List<(GrainTurnCall Call, TurnResult Result)> End(Failure? failure)
    {
        Hold.Release(isCommitted: failure is null);
        var results = new List<(GrainTurnCall, TurnResult)>(calls.Count);
        foreach (var call in calls)
        {
            if (call.Phase == CallPhase.Dropped) results.Add((call, call.WaitForResultAsync().GetAwaiter().GetResult()));
            else if (call.HasStarted) results.Add((call, failure is null ? call.Tentative! : TurnResult.Of(failure.Clone())));
        }

        return results;
    }

    void RunTurn(GrainTurnCall call, RequestHold hold)
    {
        var work = call.Turn!.Work;
        (work.Basis, work.DefersVerification) = (_turns.Basis, _defersVerification);
        call.Tentative = TurnRunner.RunHeld(turns, call, hold);
        if (call.Tentative is { } result) _turns.Add(call.Request, result);
        else DiscardBecauseItWaits();
        // After a failed turn, the next one begins from a new copy of the last result, which must therefore be complete.
        if (call.Tentative is not { Failure: null }) Verify(isIntact: false);
        else if (work.HasUsedState) _unverified = work.Unverified is { } state ? (state, state.HandOn()) : null;
        // An activation that abandoned the handler waits for it before it disposes the grain's services.
        if (!call.TryMove(CallPhase.Running, CallPhase.Returned)) call.Complete(TurnResult.Of(turns.Ended()));
    }

    void Verify(bool isIntact)
    {
        if (_unverified?.State.TryVerify(isIntact) == false && TryDiscard()) shared.BatchExclusions.StopDeferring(turns.Grain.Kind);
        _unverified = null;
    }

    /// <summary>A handler that blocks on its own request would wait for a commit that waits for the handler.</summary>
    void WatchForBlocking()
    {
        if (_phase != Phase.Running || Interlocked.Exchange(ref _hasHeldRequests, 1) == 1) return;
        shared.Deadlines.After(TimeSpan.FromMilliseconds(GrainLimits.BlockedBatchMs)).UnsafeRegister(_ => DiscardBecauseItWaits(), null);
    }

    void DiscardBecauseItWaits()
    {
        if (_phase == Phase.Running && TryDiscard()) shared.BatchExclusions.Exclude(turns.Grain.Kind, _running!.Handler.Key);
    }

    bool TryMove(Phase to) => Interlocked.CompareExchange(ref _phase, to, Phase.Running) == Phase.Running;
}
