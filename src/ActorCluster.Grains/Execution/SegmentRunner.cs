using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>Runs one segment as a turn, from within the activation's context.</summary>
sealed class SegmentRunner(GrainTurns turns, GrainHost.Shared shared)
{
    const string Name = "a reentrant method";

    /// <summary>The request of a turn that has no reply.</summary>
    public static readonly GrainRequest WithoutReply = new(new Empty(), Name, null, 0) { Handler = GrainHandler.Of<Empty>(Name) };

    public PinnedState State { get; } = new(turns.Grain);

    ReplicatedGrain Grain => turns.Grain;

    /// <summary>Runs a segment of a call that has not ended, and ends the call if the method returns or the segment fails.</summary>
    public TurnResult Run(Segment segment, GrainBasis basis)
    {
        var (owner, call, work) = (segment.Owner, segment.Owner.Call, Begin(segment, basis));
        if (owner.Generation < State.Generation)
        {
            const string Why = "another call's changes were undone by reloading the state, so references into it are outdated";
            owner.End(TurnResult.Of(ReentrancyRules.Interrupted(Grain, call.Request.MessageType, Why)));
            using (owner.Enter(null)) Invoke(segment);
            return owner.Result!;
        }

        using var context = owner.Enter(work);
        call.Turn!.Now = shared.Time.GetUtcNow();
        Invoke(segment);
        var result = call.Phase == CallPhase.Dropped ? call.WaitForResultAsync().GetAwaiter().GetResult() : End(owner, work);
        if (State.IsLoaded) owner.Generation = State.Generation;
        if (owner.HasReturned || result.Failure is not null) owner.End(result);
        return result;
    }

    /// <summary>Runs code that outlives its call. What it changes through references into the state is undone, like a failed turn.</summary>
    public void RunOutliving(Segment segment, GrainBasis basis)
    {
        var work = Begin(segment, basis);
        using (segment.Owner.Enter(null)) Invoke(segment);
        if (!segment.Owner.IsInterrupted && TurnRunner.HasChanged(work, (basis.State, 0)))
            shared.FaultLog.ChangeDiscarded(Grain.Kind, Grain.Identity, $"a task that outlived {work.Method}");
    }

    TurnWork Begin(Segment segment, GrainBasis basis)
    {
        var work = new TurnWork(Grain, basis) { Method = segment.Owner.Call.Handler.Key, Pinned = State };
        work.TakePinned();
        return work;
    }

    void Invoke(Segment segment)
    {
        try
        {
            segment.Run(segment.State);
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            shared.FaultLog.Threw(Grain.Kind, Grain.Identity, "an async void method", e);
        }

        if (segment.Owner.Call.Returned.Error is Raft.InvariantViolationException broken) throw broken;
    }

    TurnResult End(ReentrantCall owner, TurnWork work)
    {
        var call = owner.Call;
        if (work.HasThrown && !owner.HasReturned)
        {
            work.Seal();
            return new TurnResult(null, null, ByteString.Empty, null);
        }

        owner.DeletesState |= work.Effects is { DeleteState: true };
        (work.Effects ??= new TurnEffects()).DeleteState = owner is { DeletesState: true, HasReturned: true };
        var result = owner.HasReturned
            ? TurnRunner.EndTurn(turns, call)
            : turns.End(WithoutReply with { MessageType = call.Request.MessageType }, call.Turn!, WithoutReply.Message);
        if (result.Failure is not null || owner.DeletesState || owner is { HasReturned: true, Values: null }) return result;
        try
        {
            foreach (var value in work.TrackedValues) (owner.Values ??= new CarriedValues()).Add(value);
            if (owner.HasReturned) owner.Values!.CheckUnchanged();
            return result;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return turns.Failed(call.Request, e);
        }
    }
}
