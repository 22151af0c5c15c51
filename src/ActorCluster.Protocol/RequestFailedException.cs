namespace ActorCluster.Protocol;

/// <summary>
/// The base class of the exceptions that are thrown when a request ends without a result (guarantee G6). Nodes throw <c>GrainCallException</c>, and
/// clients throw <c>NotExecutedException</c> and <c>OutcomeUnknownException</c>. Catch this type in code that runs on both.
/// </summary>
public abstract class RequestFailedException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets the outcome, which shows whether the request had no effect and can be sent again, or may have taken effect.</summary>
    public abstract OutcomeKind Outcome { get; }

    /// <summary>Gets the error code.</summary>
    public abstract ErrorCode Error { get; }

    /// <summary>
    /// Gets the error of the grain's own request, if the failure of that request ended its turn with <see cref="ErrorCode.GrainFailed"/>. It is
    /// <see cref="ErrorCode.Overloaded"/> if the request waited for capacity until its deadline. For <see cref="ErrorCode.Refused"/>, it is
    /// the cause that the <c>GrainRefusedException</c> has named. Otherwise it is <see cref="ErrorCode.None"/>.
    /// </summary>
    public virtual ErrorCode Cause => ErrorCode.None;

    /// <summary>
    /// Gets a value that indicates whether a later retry may succeed, because the cluster was temporarily unable to serve the request or a request
    /// that its grain made.
    /// </summary>
    public bool IsTransient => Failures.IsTransient(Error) || Failures.IsTransient(Cause);

    /// <summary>
    /// Returns the failure of a request from the exception that the request threw, or null if it has none. The failure is an inner exception if the
    /// caller has got the grain's own exception.
    /// </summary>
    public static RequestFailedException? Find(Exception? error)
    {
        while (error is not (null or RequestFailedException)) error = error.InnerException;
        return error as RequestFailedException;
    }
}
