using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>The progress of a call that runs as several turns. A segment is its code from the start or an await up to the next await.</summary>
sealed class Segments
{
    /// <summary>The reply that a retry gets until the call has ended. Only another activation can ever send it.</summary>
    public static readonly ByteString ProvisionalReply = new StoredGrainReply
    {
        Failure = Failures.Unknown(ErrorCode.Interrupted, "the reentrant call was stopped at an await; the changes that it had committed remain"),
    }.ToByteString();

    public ContinuationQueue Continuations { get; } = new();

    public ObjectClaim Claim { get; } = new();

    /// <summary>Gets or sets whether a segment has changed something, possibly in the batch that has yet to commit.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Gets or sets whether a change has committed, and with it the record that keeps a retry from running.</summary>
    public bool HasCommitted { get; set; }

    /// <summary>Gets or sets whether the last segment deletes the state. An earlier deletion would end the activation, and so the call.</summary>
    public bool DeletesState { get; set; }

    /// <summary>Gets or sets the failure that ends the call when its current batch has ended.</summary>
    public Failure? Interruption { get; set; }

    public static Failure Interrupted(Invocation call, string why) =>
        Failures.NotExecuted(ErrorCode.Interrupted, $"{call.Turn.Grain.Kind}/{call.Turn.Grain.Identity} was interrupted in {call.Method}: {why}");

    /// <summary>Returns a failure as the caller must see it. After a commit, it must neither retry nor assume that nothing happened.</summary>
    public Failure Report(Failure failure) => !HasChanged ? failure : new Failure(failure)
    {
        Outcome = OutcomeKind.Unknown,
        Code = Failures.IsTransient(failure.Code) ? ErrorCode.Interrupted : failure.Code,
        Cause = failure.ContinuesRun && Failures.IsTransient(failure.Cause) ? ErrorCode.Interrupted : failure.Cause,
        AwaitsDeployment = false,
        Message = $"{failure.Message}; the changes that it made before its last await remain",
    };
}
