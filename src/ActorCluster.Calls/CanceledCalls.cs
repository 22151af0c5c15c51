using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>Reports a caller's cancellation as <see cref="OperationCanceledException"/>, if that caller has <c>OriginalExceptions</c>.</summary>
static class CanceledCalls
{
    /// <summary>
    /// Returns the exception for a call that its token has ended, or null. The failure of such a call describes only the state in which the
    /// cancellation has found it, and becomes the inner exception. A final result, such as a failed precondition, is not a cancellation.
    /// </summary>
    public static OperationCanceledException? CancellationOf(this PartitionCaller caller, Exception error, CancellationToken ct) =>
        caller.ThrowsOriginalExceptions && ct.IsCancellationRequested
        && error is RequestFailedException { IsTransient: true } or RequestFailedException { Error: ErrorCode.SessionExpired }
            ? new OperationCanceledException(error.Message, error, ct)
            : null;

    /// <summary>Applies <see cref="CancellationOf"/> to an operation that consists of several requests.</summary>
    public static Task<T> ReportCancellationAsync<T>(this PartitionCaller caller, Task<T> operation, CancellationToken ct)
    {
        return caller.ThrowsOriginalExceptions && ct.CanBeCanceled ? AwaitAsync(caller, operation, ct) : operation;

        static async Task<T> AwaitAsync(PartitionCaller caller, Task<T> operation, CancellationToken ct)
        {
            try
            {
                return await operation.ConfigureAwait(false);
            }
            catch (RequestFailedException e)
            {
                if (caller.CancellationOf(e, ct) is { } canceled) throw new OperationCanceledException(canceled.Message, e, ct);
                throw;
            }
        }
    }
}
