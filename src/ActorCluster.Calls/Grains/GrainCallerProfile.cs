using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>The differences between the grain calls of a client and those of a node. Released programs rely on them.</summary>
/// <param name="FailureException">Creates the exception for a call that failed.</param>
/// <param name="WrongReplyException">Creates the exception for a reply of an unexpected type, from the exception's message.</param>
sealed record GrainCallerProfile(Func<Failure, RequestFailedException> FailureException, Func<string, Exception> WrongReplyException)
{
    /// <summary>What the token of an untyped call means. The token of a typed call only cancels.</summary>
    public TokenRole UntypedToken { get; init; }

    /// <summary>What the token of a topic's reader means. With a deadline, the reader keeps polling while the cluster has no quorum.</summary>
    public TokenRole TopicReaderToken { get; init; }

    /// <summary>Whether a call from a handler is a part of that handler's turn.</summary>
    public bool JoinsTurns { get; init; }

    /// <summary>The turn that makes the call, or null.</summary>
    public ICallingTurn? CurrentTurn => JoinsTurns ? ICallingTurn.Current : null;

    /// <summary>The grain whose turn or background work makes the call, or null.</summary>
    public GrainRef? CurrentGrain => JoinsTurns ? CurrentTurn?.Grain ?? CallScope.Current?.Owner as GrainRef : null;

    /// <summary>The maximum number of nested turns that can wait for a call.</summary>
    public int MaxChain { get; init; }
}

/// <summary>What the token that is passed to a call means.</summary>
enum TokenRole
{
    /// <summary>The token can end the call before the turn's deadline or the request timeout.</summary>
    Cancellation,

    /// <summary>The token replaces the turn's deadline and the request timeout.</summary>
    Deadline,
}

/// <summary>Determines how long a caller waits.</summary>
/// <param name="Token">What the caller's token means.</param>
/// <param name="Timeout">The time that replaces the request timeout, or null.</param>
/// <param name="IsOneWay">Whether the call is one-way. The request timeout still limits its attempts to reach the grain.</param>
/// <param name="IsStream">Whether the call is a step of a stream.</param>
readonly record struct CallTiming(TokenRole Token, TimeSpan? Timeout = null, bool IsOneWay = false, bool IsStream = false)
{
    /// <summary>Gets whether the method has <see cref="RepeatableAttribute"/>.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Gets whether the method has <see cref="AtMostOnceAttribute"/> in its interface.</summary>
    public bool IsAtMostOnce { get; init; }

    /// <summary>Returns the timing of a call that its handler does not await. It gets at least as much time as that handler had.</summary>
    public CallTiming Outliving(TimeSpan ofHandler, TimeSpan requestTimeout, CancellationToken ct)
    {
        var hasOwnDeadline = Timeout is not null || (Token == TokenRole.Deadline && ct.CanBeCanceled);
        return hasOwnDeadline || ofHandler <= requestTimeout ? this : this with { Timeout = ofHandler };
    }
}
