using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Handles a message, a reminder or a batch of events whose handler has failed. Its retry continues the same call, so this class marks the failures
/// after which it must not be retried, may start over, or must not be divided.
/// </summary>
static class DeliveryFailures
{
    /// <summary>Returns the failure that the sender must see instead, or null.</summary>
    public static Failure? Restrict(Invocation call, Failure failure)
    {
        if (!call.Request.Origin.IsDelivery() || !call.IsPrepared || call.Turn.Nested is not { } nested) return null;

        // These failures concern the attempt. The next one continues the same run, if there is one.
        if (Failures.IsTransient(failure.Code) || failure.Code is ErrorCode.Conflict or ErrorCode.SessionExpired) return null;

        // A divergence comes from a callee that must not repeat its own calls.
        if (nested is { IsRepeatable: true, Divergence: null, HasAtMostOnceEffect: false }) return StartedOver(failure);
        if (failure.WouldRepeat) return null;
        if (nested.HasAtMostOnceEffect && (!failure.ContinuesRun || call.Handler.Traits.IsAtMostOnce))
            return Final(failure, "a retry would run an [AtMostOnce] handler again");
        if (!nested.HasUnrepeatableEffect()) return null;

        // The handler has returned, as after DeleteState, so the same batch would be rejected again.
        var isDivided = BatchHandlers.IsDivisible(call.Request) && DeliveryLimits.IsRefusal(failure);
        if (isDivided && call.Outcome is { Error: null })
            return Final(failure, "delivering its events one by one would repeat its grain calls, so use Send or [Repeatable], or retry the key");
        return new Failure(failure) { ContinuesRun = true };
    }

    /// <summary>Has the retry make new calls, unless the cluster has caused the failure and the first replies are still true.</summary>
    static Failure? StartedOver(Failure failure) => failure is { WouldRepeat: false, ContinuesRun: true, LateCalls.IsEmpty: true }
        ? null
        : new(failure) { WouldRepeat = false, ContinuesRun = false, StartsOver = true };

    static Failure Final(Failure failure, string why) => new(failure)
    {
        Outcome = OutcomeKind.Unknown,
        Code = ErrorCode.GrainFailed,
        Cause = ErrorCode.None,
        AwaitsDeployment = false,
        WouldRepeat = true,
        Message = $"{failure.Message}; {why}",
    };
}
