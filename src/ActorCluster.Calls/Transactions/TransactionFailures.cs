using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>Creates and classifies the failures of grain transactions. The class is pure.</summary>
static class TransactionFailures
{
    public static Failure Conflict(string why) => Failures.NotExecuted(ErrorCode.Conflict, $"the transaction's attempt was aborted: {why}");

    public static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);

    public static Failure NotAwaited() => Invalid("a call outlived its part of a transaction; await every call, or use Send");

    public static Failure OtherCluster() => Invalid("a transaction can use only the client or the node that started it");

    public static Failure KeyWrite(string key) => Invalid(
        $"the key '{key}' cannot be written inside a transaction, whose abort would not undo that; write it afterward, or use a table item");

    public static Failure IdempotencyKey() =>
        Invalid("an idempotency key cannot be used on a transaction block or inside a transaction; use it to call a [Transaction] method");

    /// <summary>Returns the failure of a transaction none of whose attempts committed in time.</summary>
    public static Failure TimedOut(int attempts, Failure? last) => Failures.NotExecuted(
        last?.Code is ErrorCode.NoQuorum or ErrorCode.Overloaded or ErrorCode.Restoring ? last.Code : ErrorCode.DeadlineExceeded,
        $"the transaction did not commit in {attempts} attempts before its deadline or its cancellation, and had no effect"
        + (last is null ? "" : $"; a grain may be slow, contended or unavailable; the last attempt reported: {last.Message}"));

    /// <summary>Returns whether another attempt may avoid a failure of the runtime.</summary>
    public static bool IsRetryable(Failure failure) => Failures.IsTransient(failure.Code)
        || failure.Code is ErrorCode.Conflict or ErrorCode.TurnEnded or ErrorCode.SessionExpired or ErrorCode.TableChanged or ErrorCode.TableUnknown;

    /// <summary>Returns a failure that occurred before the commit. Whatever the request did, it is discarded.</summary>
    public static Failure Discarded(Failure failure) => new(failure) { Outcome = OutcomeKind.NotExecuted };

    /// <summary>Returns the delay before a retry. The first retries have none, because they queue at the contended grain.</summary>
    public static TimeSpan PauseAfter(int attempts, ulong random) =>
        attempts < 3 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(1 + (long)(random % (ulong)Math.Min(2 * attempts, 40)));
}
