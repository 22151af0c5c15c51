using ActorCluster.Protocol;

namespace ActorCluster;

/// <summary>
/// The exception that a filter or a grain throws to reject a call. When it is thrown on the node that handles the call, the call changes nothing, and
/// the caller gets <c>Refused</c> with the reason.
/// </summary>
/// <param name="reason">The reason, which the caller sees.</param>
public sealed class GrainRefusedException(string reason) : Exception(reason)
{
    /// <summary>
    /// Gets the class of the rejection: <see cref="ErrorCode.InvalidArgument"/>, <see cref="ErrorCode.NotFound"/>, <see cref="ErrorCode.Conflict"/>,
    /// or by default <see cref="ErrorCode.None"/>. The caller reads it from <see cref="RequestFailedException.Cause"/>.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is another code.</exception>
    public ErrorCode Cause
    {
        get;
        init => field = value is ErrorCode.None or ErrorCode.InvalidArgument or ErrorCode.NotFound or ErrorCode.Conflict
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "The cause must be InvalidArgument, NotFound, Conflict or None.");
    }

    internal Failure ToFailure() => new(Failures.NotExecuted(ErrorCode.Refused, Message)) { Cause = Cause };
}
