using ActorCluster.Protocol;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// The exception that is thrown when a table request fails. <see cref="Failure.Outcome"/> indicates whether the request may have taken effect.
/// </summary>
public sealed class TableCallException(Failure failure) : RequestFailedException(failure.Message)
{
    /// <summary>Gets the failure, with its error code, outcome and message.</summary>
    public Failure Failure => failure;

    /// <inheritdoc/>
    public override OutcomeKind Outcome => failure.Outcome;

    /// <inheritdoc/>
    public override ErrorCode Error => failure.Code;
}
