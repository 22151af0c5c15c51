namespace ActorCluster.Protocol;

/// <summary>Creates typed failures (guarantee G6), which distinguish requests that had no effect from those that may have had one.</summary>
static class Failures
{
    /// <summary>Creates the failure of a request that had no effect, so that a retry is safe.</summary>
    public static Failure NotExecuted(ErrorCode code, string message) =>
        new() { Outcome = OutcomeKind.NotExecuted, Code = code, Message = message };

    /// <summary>Creates the failure of a request that may have taken effect.</summary>
    public static Failure Unknown(ErrorCode code, string message) =>
        new() { Outcome = OutcomeKind.Unknown, Code = code, Message = message };

    /// <summary>Returns whether an error was caused by the cluster's current condition rather than by the request itself.</summary>
    public static bool IsTransient(ErrorCode code) => code
        is ErrorCode.NoQuorum
        or ErrorCode.NotLeader
        or ErrorCode.WrongPartition
        or ErrorCode.StaleEpoch
        or ErrorCode.NodeStopping
        or ErrorCode.NotAMember
        or ErrorCode.DeadlineExceeded
        or ErrorCode.Restoring
        or ErrorCode.Overloaded;

    /// <summary>Creates the failure for an exception in a grain's code. Nothing of the turn is committed.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="method">The method that was called.</param>
    /// <param name="error">The exception.</param>
    public static Failure OfHandler(string kind, string identity, string method, Exception error)
    {
        var failure = NotExecuted(ErrorCode.GrainFailed, $"{kind}/{identity} failed on {method}: {error.GetType().Name}: {error.Message}");
        if (error is OperationCanceledException { InnerException: RequestFailedException canceled }) error = canceled;
        if (error is RequestFailedException own)
            failure.Cause = own.Cause == ErrorCode.None || own.Error == ErrorCode.Refused ? own.Error : own.Cause;
        return failure;
    }
}
