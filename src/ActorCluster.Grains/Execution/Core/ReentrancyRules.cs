using System.Collections.Concurrent;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>Decides which calls run in segments, and how their failures are reported.</summary>
static class ReentrancyRules
{
    const string ChangesRemain = "the changes that it made before its last await remain";

    static readonly ConcurrentDictionary<Type, bool> Classes = new();

    /// <summary>Returns whether a call runs in segments, unless it joins a turn or a transaction.</summary>
    /// <remarks>A sent message or a reminder is retried until it has succeeded, which is safe only if a failure undoes all of it.</remarks>
    public static bool Interleaves(ReplicatedGrain grain, GrainRequest request, GrainHandler handler) =>
        handler is { Run: null, NeverAwaits: false, IsReadOnly: false, Select: null }
        && request.Call is not ({ Tick: not null } or { UsesNumber: true, Session.IdempotencyKey: "" })
        && (handler.IsReentrant || Classes.GetOrAdd(grain.GetType(), static type => type.IsDefined(typeof(ReentrantAttribute), inherit: true)));

    public static Failure Interrupted(ReplicatedGrain grain, string method, string why) =>
        Failures.NotExecuted(ErrorCode.Interrupted, $"{grain.Kind}/{grain.Identity} was interrupted in {method}: {why}");

    /// <summary>Returns the failure of a call that has committed a segment. Callers must neither retry it nor assume that it had no effect.</summary>
    public static Failure AfterCommit(Failure failure) => new(failure)
    {
        Outcome = OutcomeKind.Unknown,
        Code = Failures.IsTransient(failure.Code) ? ErrorCode.Interrupted : failure.Code,
        AwaitsDeployment = false,
        Message = $"{failure.Message}; {ChangesRemain}",
    };

    /// <summary>Returns the reply that a retry gets until the call has ended. Only another activation can ever send it.</summary>
    public static Failure Provisional() =>
        Failures.Unknown(ErrorCode.Interrupted, "the reentrant call was stopped at an await; the changes that it had committed remain");
}
