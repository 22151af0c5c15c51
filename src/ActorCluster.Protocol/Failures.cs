namespace ActorCluster.Protocol;

/// <summary>Makes typed failures (guarantee G6): what had no effect, and what may have had one.</summary>
public static class Failures
{
    /// <summary>It had no effect: a retry is safe.</summary>
    public static Failure NotExecuted(ErrorCode code, string message) =>
        new() { Outcome = OutcomeKind.NotExecuted, Code = code, Message = message };

    /// <summary>It may have had its effect.</summary>
    public static Failure Unknown(ErrorCode code, string message) =>
        new() { Outcome = OutcomeKind.Unknown, Code = code, Message = message };

    /// <summary>Whether a request failed for the state that the cluster was in, and not for what it asked.</summary>
    public static bool IsTransient(ErrorCode code) => code
        is ErrorCode.NoQuorum
        or ErrorCode.NotLeader
        or ErrorCode.WrongPartition
        or ErrorCode.StaleEpoch
        or ErrorCode.NodeStopping
        or ErrorCode.NotAMember
        or ErrorCode.DeadlineExceeded
        or ErrorCode.Overloaded;

    /// <summary>A grain's code threw: nothing of its turn is committed.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="method">What it was asked.</param>
    /// <param name="error">What it threw.</param>
    public static Failure OfHandler(string kind, string identity, string method, Exception error)
    {
        var failure = NotExecuted(ErrorCode.GrainFailed, $"{kind}/{identity} failed on {method}: {error.GetType().Name}: {error.Message}");
        if (error is RequestFailedException own) failure.Cause = own.Cause == ErrorCode.None ? own.Error : own.Cause;
        return failure;
    }
}
