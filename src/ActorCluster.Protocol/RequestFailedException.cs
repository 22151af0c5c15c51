namespace ActorCluster.Protocol;

/// <summary>
/// A request ended without a result (guarantee G6). Base of what nodes throw (<c>GrainCallException</c>) and of what clients throw (<c>NotExecutedException</c>,
/// <c>OutcomeUnknownException</c>), for code that runs in both.
/// </summary>
public abstract class RequestFailedException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Whether it had no effect, so that it can be sent again, or may have had one.</summary>
    public abstract OutcomeKind Outcome { get; }

    /// <summary>What went wrong.</summary>
    public abstract ErrorCode Error { get; }

    /// <summary>
    /// Of <see cref="ErrorCode.GrainFailed"/>: how a request of the grain's own failed, if that ended its turn. Otherwise <see cref="ErrorCode.None"/>.
    /// </summary>
    public virtual ErrorCode Cause => ErrorCode.None;

    /// <summary>The same request may end better later: it, or a request that its grain made, met a cluster that could not answer.</summary>
    public bool IsTransient => Failures.IsTransient(Error) || Failures.IsTransient(Cause);
}
