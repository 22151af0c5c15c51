using ActorCluster.Protocol;

namespace ActorCluster.Grains.Actors;

/// <summary>The exception that is thrown when a grain call ends without a result.</summary>
public sealed class GrainCallException(Failure failure) : RequestFailedException(failure.Message, RemoteGrainException.Of(failure))
{
    /// <inheritdoc/>
    public override OutcomeKind Outcome => Failure.Outcome;

    /// <inheritdoc/>
    public override ErrorCode Error => Failure.Code;

    /// <inheritdoc/>
    public override ErrorCode Cause => Failure.Cause;

    /// <summary>Gets the failure, which has an error code and an outcome: <c>NotExecuted</c> (a retry is safe) or <c>Unknown</c>.</summary>
    public Failure Failure { get; } = failure;
}
