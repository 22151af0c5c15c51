using ActorCluster.Membership;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Actors;

/// <summary>Decides which of the calls that waited during a commit run as the next batch. Only the actor uses it.</summary>
/// <remarks>
/// The runtime cannot hold back a handler's own HTTP or database request, so a handler that may await runs only on committed state. A batch that
/// does not commit ends the activation: its turns may have changed the grain's fields, so they must not run again on the same instance.
/// </remarks>
sealed class GroupCommit(Activation activation, GrainTurns turns, TurnOrder order, GrainHost.Shared shared)
{
    /// <summary>The size of the next batch. It follows what the last one had room for, so that few calls get a turn and lose it again.</summary>
    int _size = GrainLimits.TurnsPerBatch;

    /// <summary>The batch that runs or commits, or null.</summary>
    public GrainBatch? Current { get; private set; }

    /// <summary>Takes the next batch out of the queue, or returns null if the next call must run alone.</summary>
    public GrainBatch? TryBegin()
    {
        var nowMs = shared.NowMs;
        if (shared.State.Members.Capability < Capabilities.GroupCommit || shared.BatchExclusions.IsPaused(activation, nowMs)) return null;
        var calls = order.BeginBatch(_size, call => Qualifies((GrainTurnCall)call, nowMs));
        return calls is null ? null : Current = new GrainBatch([.. calls.Cast<GrainTurnCall>()], turns, shared);
    }

    /// <summary>Ends the current batch. The calls that it did not reach return to the queue.</summary>
    /// <inheritdoc cref="GrainBatch.End"/>
    public List<(GrainTurnCall Call, TurnResult Result)> End(Failure? failure)
    {
        var results = Current!.End(failure);
        _size = Math.Clamp(2 * results.Count, Current.Calls.Count == results.Count ? _size : 2, GrainLimits.TurnsPerBatch);
        Current = null;
        order.EndBatch(call => ((GrainTurnCall)call).Phase == CallPhase.Queued);
        return results;
    }

    /// <summary>A retry runs alone, because it may have been committed already and would then cause the whole batch to be rejected.</summary>
    bool Qualifies(GrainTurnCall call, long nowMs) =>
        call is { IsOwn: false, Handler: { IsReadOnly: false } and ({ Run: not null } or { NeverAwaits: true }) }
        && call.Request.Call is { Repeated: false, Tick: null, Session: null or { IdempotencyKey: "" } }
        && !shared.BatchExclusions.IsExcluded(activation.Kind, call.Handler.Key)
        && !call.HasExpired(nowMs);
}
