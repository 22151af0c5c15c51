using ActorCluster.Protocol;

namespace ActorCluster.Tables;

/// <summary>
/// Limits the size of requests to a partition. A short expression may reference a large value many times, and each reference sends another copy.
/// </summary>
static class RequestSize
{
    /// <summary>Returns the failure for a request or log entry that is too large for links and logs, or null.</summary>
    public static Failure? Check(int bytes) => bytes <= Limits.MaxTableRequestBytes ? null : Failures.NotExecuted(
        ErrorCode.InvalidArgument,
        $"items and expressions for one partition have {bytes} bytes, counting every use of a value; "
        + $"at most {Limits.MaxTableRequestBytes} are allowed");
}
