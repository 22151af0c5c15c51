using ActorCluster.Protocol;

namespace ActorCluster.Client;

/// <summary>A request did not end with a result (guarantee G6). Its kinds say what is known of its effect.</summary>
public abstract class ClusterRequestException(ErrorCode code, string message, Exception? inner) : RequestFailedException(message, inner)
{
    public ErrorCode Code { get; } = code;

    /// <inheritdoc/>
    public override ErrorCode Error => Code;

    /// <inheritdoc/>
    public override OutcomeKind Outcome => this is OutcomeUnknownException ? OutcomeKind.Unknown : OutcomeKind.NotExecuted;

    /// <inheritdoc/>
    public override ErrorCode Cause => ToldCause;

    ErrorCode ToldCause { get; init; }

    internal static ClusterRequestException From(Failure failure) =>
        failure.Outcome == OutcomeKind.Unknown
            ? new OutcomeUnknownException(failure.Code, failure.Message) { ToldCause = failure.Cause }
            : new NotExecutedException(failure.Code, failure.Message) { ToldCause = failure.Cause };
}

/// <summary>The request had no effect and never will have one: sending it again is safe.</summary>
public sealed class NotExecutedException(ErrorCode code, string message, Exception? inner = null) : ClusterRequestException(code, message, inner);

/// <summary>What has happened to keys since a position is not kept any more: read the keys again, and watch from the position that comes with them.</summary>
public sealed class PositionTooOldException(string message, string newest) : ClusterRequestException(ErrorCode.PositionTooOld, message, null)
{
    /// <summary>The present position: for who does not need what was missed.</summary>
    public string Newest { get; } = newest;
}

/// <summary>The request may have had its effect, or may still have it, once.</summary>
public sealed class OutcomeUnknownException(ErrorCode code, string message, Exception? inner = null) : ClusterRequestException(code, message, inner);
